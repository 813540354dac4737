using Rum.KeyValue.Dumps;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>ZADD with INCR. Where a condition fails, the engine may reply with a score, not null.</summary>
internal static class IncrementCommand
{
    public static IEnumerable<CommandEntry> All =>
        [
            new("zadd", -4, Run, NeedsRoom: true)
            {
                OnlyIf = static command => command.Count > 4 && Has(command, "INCR"),
                After = ScoreCommands.OfScores,
                NotAfterIf = HasCondition,
            },
        ];

    private static bool HasCondition(CommandFrame command) => command.Count > 5 && Has(command, "INCR");

    private static bool Has(CommandFrame command, string option)
    {
        int at = 0;
        foreach (ReadOnlySpan<byte> word in command)
        {
            // The options end at the first score.
            if (at++ >= 2 && (word.Is(option) || word is not [>= (byte)'A', ..] || at > command.Count - 2))
                return word.Is(option) && at <= command.Count - 2;
        }
        return false;
    }

    private static void Run(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!HasCondition(command))
        {
            ScoreCommands.OfScores(session.Engine.Ask(command), reply);
            return;
        }
        using Loan loan = session.Borrow();
        if (!session.MayRun(command[0], reply) || !loan.HasKeys([command[1].ToArray()], reply))
            return;
        CommandWriter all = loan.Engine.Question(1).Add("MULTI"u8);
        all.Begin(3).Add("ZSCORE"u8).Add(command[1]).Add(command[command.Count - 1]).Append(command.Bytes);
        ReadOnlySpan<byte> replies = loan.Engine.Execute(all.Begin(1).Add("EXEC"u8)).Elements;
        bool existed = Scores.TryRead(Reply.Take(ref replies).Text, out double before);
        Reply after = Reply.Take(ref replies);
        bool isSame = Scores.TryRead(after.Text, out double score) && score == before,
            fails = existed
                ? Has(command, "NX") || (isSame && (Has(command, "GT") || Has(command, "LT")))
                : Has(command, "XX");
        if (after.IsError && !(fails && after.Text.IndexOf("NaN"u8) >= 0))
            reply.Raw(after.Bytes);
        else if (fails || after.IsNull)
            reply.Null();
        else
            reply.Score(after.Text);
    }
}
