using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Commands;

/// <summary>
/// INCR and its relatives. The engine reports an overflow as a value that is no integer, so the beginning of the value
/// decides which error it is.
/// </summary>
internal static class Counters
{
    private const int DigitsMax = 20;

    public static IEnumerable<CommandEntry> All => [Of("incr", 2), Of("decr", 2), Of("incrby", 3), Of("decrby", 3)];

    /// <summary>Adds the command whose reply <see cref="Answer"/> needs.</summary>
    public static CommandWriter AddLook(CommandWriter begun, CommandFrame command) =>
        begun.Add("GETRANGE"u8).Add(command[1]).Add(0).Add(DigitsMax);

    public static bool MayBeOverflow(ReadOnlySpan<byte> replies) => replies.IndexOf("-ERR value is not"u8) >= 0;

    public static void Answer(Reply answer, Reply look, ReplyWriter reply)
    {
        if (MayBeOverflow(answer.Bytes) && Numbers.TryRead(look.Text, out _))
            reply.Error(ErrorTexts.Overflow);
        else
            reply.Raw(answer.Bytes);
    }

    private static CommandEntry Of(string name, int arity) =>
        new(name, arity, NeedsRoom: true) { Batch = BatchKind.Counters };
}
