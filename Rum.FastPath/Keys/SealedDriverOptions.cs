using Rum.Core;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Keys;

/// <summary>How strictly frames must be sealed.</summary>
public enum SealRule : byte
{
    /// <summary>No keys: nothing is sealed.</summary>
    None,

    /// <summary>
    /// Whoever has a key uses it, others are served as without keys: for the time in which a cluster gets them.
    /// </summary>
    Accept,

    /// <summary>No frame is taken or sent without one.</summary>
    Require,
}

/// <summary>What a <see cref="SealedDriver"/> is for, and what a simulator puts into its place.</summary>
internal sealed record SealedDriverOptions
{
    /// <summary>What of plain frames.</summary>
    public SealRule Rule { get; init; } = SealRule.Require;

    /// <summary>Keys and rule where they may change; null: those that the driver is made with, for good.</summary>
    public SealPolicy? Policy { get; init; }

    /// <summary>Whether others may begin a handshake with this socket: a silo's own one.</summary>
    public bool Answers { get; init; }

    /// <summary>
    /// Whether nobody but the two ends can read or write what goes over the driver: then a proof of the key is enough,
    /// and frames aren't sealed after it.
    /// </summary>
    public bool Private { get; init; }

    /// <summary>Whether the driver below stays its owner's.</summary>
    public bool Borrows { get; init; }

    /// <summary>
    /// Whether handshakes of others are reckoned by a thread of their own; else by the driver's owner.
    /// </summary>
    public bool AnswersAside { get; init; } = true;

    /// <summary>Called by that thread when the owner has something to send: it may be asleep.</summary>
    public Action? Woken { get; set; }

    /// <summary>A monotonic clock; null: the system's.</summary>
    public Func<long>? ClockNs { get; init; }

    /// <summary>Fills keys with random bytes; null: by the kernel.</summary>
    public RandomBytes? Random { get; init; }

    /// <summary>What its handshakes offer instead of AES-GCM; null: all that this processor supports.</summary>
    internal KeyFeatures? Ciphers { get; init; }

    /// <summary>A planted defect for RUM's own tests. It has no effect in a release, and reads as None.</summary>
    public SealDefect Defect
    {
        get;
        init => field = PlantedDefects.InTests(value);
    }
}

/// <summary>Fills memory with random bytes.</summary>
internal delegate void RandomBytes(Span<byte> to);
