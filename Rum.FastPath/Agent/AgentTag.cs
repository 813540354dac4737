namespace Rum.FastPath.Agent;

/// <summary>
/// The 16 bits by which an agent tells its programs apart. Silos know nothing of them: they are the upper half of a
/// word that every silo repeats in its replies.
/// </summary>
/// <remarks>
/// <code>
///   31  30           16 15             0
///   | 1 |     index    | the program's  |   the key id of an encrypted frame, or the slot of a plain one
///   | 0 |   of the silo that owns the port
/// </code>
/// </remarks>
internal static class AgentTag
{
    /// <summary>How many there are. All ones is left out: it is the slot of requests that need no reply.</summary>
    public const int Count = 0x7FFF;

    private const uint ProgramBit = 1u << 31,
        OwnBits = 0xFFFF;

    /// <summary>The tag in a word, or -1 if the word is not a program's.</summary>
    public static int In(uint word) => word is >= ProgramBit and < ~OwnBits ? (int)((word & ~ProgramBit) >> 16) : -1;

    public static uint PutInto(uint word, int tag) => ProgramBit | ((uint)tag << 16) | (word & OwnBits);

    /// <summary>A slot as it was before <see cref="PutInto"/>: small, or all ones.</summary>
    public static uint TakeFrom(uint slot) => (uint)(short)slot;

    /// <summary>A word that has no tag.</summary>
    public static uint ForSilo(uint word) => word & ~ProgramBit;
}
