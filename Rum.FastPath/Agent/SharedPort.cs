using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Drivers.SharedMemory;
using Rum.FastPath.Drivers.Sharing;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Agent;

/// <summary>
/// A silo's port that also serves the programs of its machine as their agent. The silo sees the port as before, and
/// the programs' own requests to it as if they came from the port's address.
/// </summary>
internal sealed unsafe class SharedPort : IDriver, IBufferedDriver, IFrameWriter, IKeyNumberRange
{
    private readonly NativeRegion _reply = new(FrameHeader.Size + Layout.PageSize);
    private readonly FileDescriptor? _epoll;

    // The silo's writer, and where the run that the port is sending begins among the silo's frames.
    private IFrameWriter? _writer;
    private int _first;

    /// <summary>Takes over the port and the listener.</summary>
    public SharedPort(DpdkDriver port, SharedMemoryListener listener)
    {
        Port = port;
        Agent = new PortAgent(AgentPort.Of(port) with { Silo = port.Address }, listener);
        _epoll = port.WaitDescriptor < 0 ? null : Polling.WatchAll([port.WaitDescriptor, Agent.WaitDescriptor]);
    }

    public DpdkDriver Port { get; }

    public PortAgent Agent { get; }

    public DriverTraits Traits => Port.Traits;

    public int WaitDescriptor => _epoll?.Value ?? -1;

    public DriverCounters Counters => Port.Counters;

    public bool Disconnected => Port.Disconnected;

    /// <summary>The DPDK driver below any of a silo's drivers, or null.</summary>
    public static DpdkDriver? PortOf(IDriver driver) =>
        Keys.SealedDriver.Unwrap(driver) switch
        {
            Drivers.Engines.SteeredDriver steered => steered.Inner as DpdkDriver,
            SharedPort shared => shared.Port,
            var other => other as DpdkDriver,
        };

    public uint Fit(uint number) => AgentTag.ForSilo(number);

    public int MaxPayloadTo(PeerAddress peer) => ((IDriver)Port).MaxPayloadTo(peer);

    public int Send(ReadOnlySpan<TxFrame> frames) => Send(frames, null);

    public int Send(ReadOnlySpan<TxFrame> frames, IFrameWriter? writer)
    {
        _writer = writer;
        bool delivered = false;
        for (_first = 0; _first < frames.Length; )
        {
            ReadOnlySpan<TxFrame> rest = frames[_first..];
            int remote = 0;
            while (remote < rest.Length && !Agent.Port.IsSilo(rest[remote].Peer))
                remote++;
            if (remote == 0)
            {
                Deliver(rest[0]);
                delivered = true;
                _first++;
                continue;
            }
            int sent = writer is null ? Port.Send(rest[..remote]) : ((IBufferedDriver)Port).Send(rest[..remote], this);
            _first += sent;
            if (sent < remote)
                break;
        }
        if (delivered)
            Agent.Publish();
        return _first;
    }

    public void Write(int index, byte* to) => _writer!.Write(_first + index, to);

    public int Receive(Span<RxFrame> frames) => Agent.Poll(MonotonicClock.NowNs, frames);

    public void Release() => Port.Release();

    public bool PrepareWait() => Agent.PrepareWait();

    public void FinishWait() => Agent.FinishWait();

    public void Dispose()
    {
        Agent.Dispose();
        Port.Dispose();
        _epoll?.Dispose();
        _reply.Dispose();
    }

    private void Deliver(in TxFrame frame)
    {
        var reply = new RxFrame
        {
            Peer = Port.Address,
            Header = _reply.Start,
            Payload = _writer is null ? frame.Payload : _reply.Start + FrameHeader.Size,
            PayloadLength = frame.PayloadLength,
        };
        if (_writer is null)
            *(FrameHeader*)reply.Header = *(FrameHeader*)frame.Header;
        else
            Write(0, reply.Header);
        Agent.Deliver(reply, MonotonicClock.NowNs);
    }
}
