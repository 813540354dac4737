using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Drivers.Sharing;
using Rum.FastPath.Linux;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Agent;

/// <summary>
/// A program's share of the port that an agent owns. Peers are addressed as on that port. It neither lends the rings
/// for encrypting nor leaves payloads in them for decrypting: the agent can read and write the rings at any time.
/// </summary>
internal sealed unsafe class AgentDriver : IDriver, IKeyNumberRange
{
    public const string Name = "agent";

    private const int BurstMax = 64;

    private readonly SharedMemoryClientDriver _rings;
    private readonly NativeRegion _payloads = new(BurstMax * Layout.PageSize);
    private readonly int _tag;

    private AgentDriver(SharedMemoryClientDriver rings, AgentGreeting greeting)
    {
        (_rings, _tag) = (rings, greeting.Tag);
        // The agent computes and verifies the checksums of plain frames.
        Traits = new DriverTraits(
            Name,
            greeting.MaxPayload,
            Checksummed: false,
            Reliable: false,
            SendCostsSystemCall: false,
            UsesLanding: false
        );
    }

    public DriverTraits Traits { get; }

    public int WaitDescriptor => _rings.WaitDescriptor;

    public DriverCounters Counters => _rings.Counters;

    /// <summary>Whether the agent has exited. Any thread.</summary>
    public bool Disconnected => _rings.Disconnected;

    /// <summary>Connects to the agent at a socket. Throws <see cref="IOException"/>.</summary>
    public static AgentDriver Connect(string path, int timeoutMs) =>
        Over(
            SharedMemoryClientDriver.Connect(
                path,
                timeoutMs,
                $"agent at {path}",
                socket => AgentSocket.Trusts(UnixSocket.PeerUser(socket), path),
                from: null
            ),
            path
        );

    /// <summary>Takes over a connection to the server at a socket, which must be an agent.</summary>
    public static AgentDriver Over(SharedMemoryClientDriver rings, string path)
    {
        AgentGreeting greeting = *(AgentGreeting*)rings.Greeting;
        if (
            greeting is
            {
                Magic: AgentGreeting.MagicValue,
                Tag: >= 0 and < AgentTag.Count,
                MaxPayload: >= DriverTraits.MaxPayloadMin and <= Layout.PageSize
            }
        )
            return new AgentDriver(rings, greeting);
        rings.Dispose();
        throw new IOException($"The server at {path} is not an agent, or its version is incompatible.");
    }

    public uint Fit(uint number) => AgentTag.PutInto(number, _tag);

    public int MaxPayloadTo(PeerAddress peer) =>
        ((AgentGreeting*)_rings.Greeting)->PayloadTo(peer) is >= DriverTraits.MaxPayloadMin and var bytes
            ? Math.Min(bytes, Traits.MaxPayload)
            : Traits.MaxPayload;

    public int Send(ReadOnlySpan<TxFrame> frames) => _rings.Send(frames);

    public int Receive(Span<RxFrame> frames)
    {
        int count = _rings.Receive(frames[..Math.Min(frames.Length, BurstMax)]);
        for (int i = 0; i < count; i++)
        {
            ref RxFrame frame = ref frames[i];
            if (frame.PayloadLength == 0)
                continue;
            byte* copy = _payloads.Start + (i * Layout.PageSize);
            Buffer.MemoryCopy(frame.Payload, copy, Layout.PageSize, frame.PayloadLength);
            frame.Payload = copy;
        }
        _rings.Release();
        return count;
    }

    // The rings' entries were given back when they were copied.
    public void Release() { }

    public bool PrepareWait() => _rings.PrepareWait();

    public void FinishWait() => _rings.FinishWait();

    public void Look() => _rings.Look();

    public void Dispose()
    {
        _rings.Dispose();
        _payloads.Dispose();
    }
}
