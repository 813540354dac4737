using System.Runtime.InteropServices;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Sharing;

namespace Rum.FastPath.Agent;

/// <summary>
/// What a program finds in the memory that an agent shares with it. docs/internals/protocol.md, section 5.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct AgentGreeting
{
    public const ulong MagicValue = 0x3174_6761_2D6D_7572; // "rum-agt1"

    private const int PathBits = 9;

    public ulong Magic;

    /// <summary>The program's <see cref="AgentTag"/>.</summary>
    public int Tag;

    /// <summary>Payload bytes that fit in one frame on the port.</summary>
    public int MaxPayload;

    // The same for the paths to silos, by a hash of the address: 16 more bits of the hash, then the bytes.
    private fixed uint _paths[1 << PathBits];

    /// <summary>Records what fits in a frame to a silo. The agent's side.</summary>
    public void SetPayloadTo(PeerAddress silo, int bytes) =>
        Volatile.Write(ref _paths[CellOf(silo, out uint check)], check | (ushort)bytes);

    /// <summary>What was recorded, or 0. The program's side.</summary>
    public int PayloadTo(PeerAddress silo)
    {
        uint cell = Volatile.Read(ref _paths[CellOf(silo, out uint check)]);
        return (cell & ~0xFFFFu) == check ? (ushort)cell : 0;
    }

    private static int CellOf(PeerAddress silo, out uint check)
    {
        // With IPv4 the address is in High, and a reply may come from a router's MAC.
        ulong hash = (silo.High != 0 ? silo.High : silo.Low) * 0x9E3779B97F4A7C15;
        check = (uint)(hash >> 32) << 16;
        return (int)(hash >> (64 - PathBits));
    }
}
