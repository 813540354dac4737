using Rum.FastPath.Frames;

namespace Rum.FastPath.Drivers.Engines;

/// <summary>
/// One engine's driver of a port that all share. Frames that it receives for another are passed on before they are
/// decrypted: those that the kernel has merged with one for this engine, and those that a NIC has spread by sender.
/// </summary>
internal unsafe class SteeredDriver(IDriver socket, EnginePlace place, FrameQueue strays) : IDriver
{
    private long _misdirected;

    public IDriver Inner => socket;

    public DriverTraits Traits { get; } = socket.Traits with { IsSteered = true };

    public int WaitDescriptor => socket.WaitDescriptor;

    public DriverCounters Counters => socket.Counters with { FramesMisdirected = _misdirected };

    /// <summary>One that can do all that its driver can.</summary>
    public static SteeredDriver Of(IDriver driver, EnginePlace place, FrameQueue strays) =>
        driver switch
        {
            IBufferedDriver => new Buffered(driver, place, strays),
            IFilteringDriver => new Filtering(driver, place, strays),
            _ => new SteeredDriver(driver, place, strays),
        };

    /// <summary>The kernel's rule too: replies, and requests that name no engine, are the first one's.</summary>
    public static int EngineOf(FrameHeader* header, int engines)
    {
        int named =
            header->Type == PieceHeader.PieceType ? ((PieceHeader*)header)->Engine
            : header->Type < FrameType.Answer ? ((AnyRequest*)header)->Engine
            : 0;
        return named < engines ? named : 0;
    }

    public int MaxPayloadTo(PeerAddress peer) => socket.MaxPayloadTo(peer);

    public int Send(ReadOnlySpan<TxFrame> frames) => socket.Send(frames);

    public int Receive(Span<RxFrame> frames)
    {
        // First, so that a busy socket does not starve them.
        int kept = strays.Receive(frames);
        if (kept == frames.Length)
            return kept;
        int end = kept + socket.Receive(frames[kept..]);
        for (int i = kept; i < end; i++)
        {
            int engine = EngineOf((FrameHeader*)frames[i].Header, place.Count);
            if (engine != place.Index)
            {
                _misdirected++;
                _ = strays.TryWrite(engine, TxFrame.Of(frames[i], frames[i].Peer));
            }
            // A swap keeps each landing buffer.
            else if (kept++ != i)
                (frames[kept - 1], frames[i]) = (frames[i], frames[kept - 1]);
        }
        strays.Publish();
        // A user that gets nothing releases nothing.
        if (kept == 0)
            Release();
        return kept;
    }

    public void Release()
    {
        socket.Release();
        strays.Release();
    }

    public bool PrepareWait() => socket.PrepareWait();

    public void FinishWait() => socket.FinishWait();

    public void Dispose() => socket.Dispose();

    private sealed class Buffered(IDriver driver, EnginePlace place, FrameQueue strays)
        : SteeredDriver(driver, place, strays),
            IBufferedDriver
    {
        public int Send(ReadOnlySpan<TxFrame> frames, IFrameWriter writer) =>
            ((IBufferedDriver)Inner).Send(frames, writer);
    }

    private sealed class Filtering(IDriver driver, EnginePlace place, FrameQueue strays)
        : SteeredDriver(driver, place, strays),
            IFilteringDriver
    {
        public uint FramesLost => ((IFilteringDriver)Inner).FramesLost;

        public void SetFilter(FrameFilter? filter) => ((IFilteringDriver)Inner).SetFilter(filter);
    }
}
