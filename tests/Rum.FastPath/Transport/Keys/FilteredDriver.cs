using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.Tests.Simulated;

namespace Rum.Transport.Tests.Keys;

/// <summary>A simulated end point with the filter that a UDP socket has.</summary>
internal sealed unsafe class FilteredDriver(SimulatedDriver inner) : IDriver, IFilteringDriver
{
    private readonly Random _random = new(1);

    public PeerAddress Address => inner.Address;

    public DriverTraits Traits => inner.Traits;

    public int WaitDescriptor => inner.WaitDescriptor;

    public DriverCounters Counters => inner.Counters;

    public uint FramesLost { get; private set; }

    /// <summary>Frames that came through.</summary>
    public long Received { get; private set; }

    /// <summary>Whether frames are there that nobody has looked at.</summary>
    public bool Waiting => !inner.PrepareWait();

    public FrameFilter? Filter { get; private set; }

    public void SetFilter(FrameFilter? filter) => Filter = filter;

    public int Send(ReadOnlySpan<TxFrame> frames) => inner.Send(frames);

    public int Receive(Span<RxFrame> frames)
    {
        int count = inner.Receive(frames),
            kept = 0;
        for (int i = 0; i < count; i++)
        {
            if (Filter is null || Passes(Filter, frames[i]))
                frames[kept++] = frames[i];
            else
                FramesLost++;
        }
        if (kept == 0)
            inner.Release();
        Received += kept;
        return kept;
    }

    public void Release() => inner.Release();

    public bool PrepareWait() => inner.PrepareWait();

    public void FinishWait() => inner.FinishWait();

    public void Dispose() => inner.Dispose();

    private bool Passes(FrameFilter filter, in RxFrame frame)
    {
        var header = (FrameHeader*)frame.Header;
        bool handshake =
            frame.PayloadLength == filter.HandshakeBytes
            && filter.Roots.Select(root => (uint)root).Contains(*(uint*)frame.Payload);
        return filter.Mark.IsIn(header->Crc)
            || filter.Mark.IsIn(header->Slot)
            || _random.Next(1 << (handshake ? filter.HandshakeOdds : filter.OtherOdds)) == 0;
    }
}
