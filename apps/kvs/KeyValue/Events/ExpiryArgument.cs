using Rum.KeyValue.Commands;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Events;

/// <summary>The expiry that a command gives its key. By the time of its events the key may be gone already.</summary>
internal static class ExpiryArgument
{
    // Far beyond any time that is accepted, and a thousand times as much is still a long.
    private const long NumberMax = 1L << 50;

    /// <summary>In milliseconds since 1970, for a valid command that runs at a given time; or null.</summary>
    public static long? Of(CommandFrame command, long nowMs)
    {
        ReadOnlySpan<byte> name = command[0];
        return name.Is("SET") ? OfOptions(command, 3, nowMs)
            : name.Is("GETEX") ? OfOptions(command, 2, nowMs)
            : name.Is("EXPIRE") || name.Is("SETEX") ? nowMs + (1000 * Number(command[2]))
            : name.Is("PEXPIRE") || name.Is("PSETEX") ? nowMs + Number(command[2])
            : name.Is("EXPIREAT") ? 1000 * Number(command[2])
            : name.Is("PEXPIREAT") ? Number(command[2])
            : null;
    }

    // Of an option that is repeated, the last counts.
    private static long? OfOptions(CommandFrame command, int first, long nowMs)
    {
        long? time = null;
        ReadOnlySpan<byte> option = default;
        foreach (ReadOnlySpan<byte> word in command)
        {
            time =
                option.Is("EX") ? nowMs + (1000 * Number(word))
                : option.Is("PX") ? nowMs + Number(word)
                : option.Is("EXAT") ? 1000 * Number(word)
                : option.Is("PXAT") ? Number(word)
                : time;
            option = first-- > 0 ? default : word;
        }
        return time;
    }

    private static long Number(ReadOnlySpan<byte> word) =>
        Numbers.TryRead(word, out long number) ? Math.Clamp(number, -NumberMax, NumberMax) : 0;
}
