using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Commands;

/// <summary>The engine's commands that reply with scores, which it writes as .NET does: 1.7E+15.</summary>
internal static class ScoreCommands
{
    public static IEnumerable<CommandEntry> All =>
        [
            Batched("zscore", 3),
            Batched("zmscore", -3),
            Batched("zincrby", 4) with
            {
                NeedsRoom = true,
            },
            CommandEntry.Amended("zpopmin", -2, OfPairs),
            CommandEntry.Amended("zpopmax", -2, OfPairs),
            CommandEntry.Amended("zmpop", -4, OfPopped),
            .. from name in (string[])["zrank", "zrevrank"]
            select CommandEntry.Amended(name, -3, OfPairs) with
            {
                OnlyIf = static command => command.Count > 3,
            },
            .. from name in (string[])["zrange", "zrevrange", "zrangebyscore", "zrevrangebyscore"]
            select CommandEntry.Amended(name, -4, OfPairs) with
            {
                OnlyIf = static command => command.Has("WITHSCORES", 4),
            },
        ];

    /// <summary>Amends a reply whose strings are all scores.</summary>
    public static void OfScores(Reply answer, ReplyWriter reply) => Amend(answer, isScore: true, reply);

    // A batch's replies are all held at once, so only for commands whose replies are about as short as they are.
    private static CommandEntry Batched(string name, int arity) =>
        CommandEntry.Amended(name, arity, OfScores) with
        {
            Batch = BatchKind.Scores,
        };

    // In RESP2 every second string is a score.
    private static void OfPairs(Reply answer, ReplyWriter reply) => Amend(answer, isScore: false, reply);

    // In RESP2 clients tell a missing array from a missing string.
    private static void OfPopped(Reply answer, ReplyWriter reply)
    {
        if (answer.IsNull)
            reply.NullArray();
        else
            OfPairs(answer, reply);
    }

    private static void Amend(Reply answer, bool isScore, ReplyWriter reply)
    {
        if (reply.HasLongScores || answer.Bytes.IndexOf("E+"u8) >= 0 || answer.Bytes.IndexOf("E-"u8) >= 0)
            Copy(answer, isScore, reply);
        else
            reply.Raw(answer.Bytes);
    }

    private static void Copy(Reply answer, bool isScore, ReplyWriter reply)
    {
        if (answer.Kind == ',' || (isScore && answer is { Kind: (byte)'$', IsNull: false }))
            reply.Score(answer.Text);
        else if (answer is not { Kind: (byte)'*', IsNull: false })
            reply.Raw(answer.Bytes);
        else
        {
            reply.Array(answer.Count);
            ReadOnlySpan<byte> rest = answer.Elements;
            for (int i = 0; !rest.IsEmpty; i++)
            {
                Reply element = Reply.Take(ref rest);
                Copy(element, isScore || (i % 2 == 1 && element.Kind == '$'), reply);
            }
        }
    }
}
