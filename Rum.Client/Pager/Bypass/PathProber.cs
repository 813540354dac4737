using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.Pager.Bypass;

/// <summary>
/// Sends the probes of a driver's paths and takes their answers out of what it receives. It has no thread: whichever
/// thread has the driver steps it by <see cref="Receive"/>. Allocates nothing after construction.
/// </summary>
/// <param name="driver">Disposed of with this.</param>
/// <param name="changed">Called when a path changes its state; must neither block nor allocate.</param>
/// <param name="clockNs">A monotonic clock; null: the system's.</param>
internal sealed unsafe class PathProber(IDriver driver, Action changed, Func<long>? clockNs = null) : IDisposable
{
    private readonly FrameLink _link = new(driver);

    // Programs that share an address see each other's answers.
    private readonly uint _id = (uint)Random.Shared.Next();
    private volatile BypassPath[] _paths = [];
    private BypassPath[]? _stepped;
    private long _dueNs;

    public IDriver Driver => driver;

    /// <summary>The paths to probe. Any thread.</summary>
    public BypassPath[] Paths
    {
        get => _paths;
        set => _paths = value;
    }

    // The coarse clock: it is read for each poll.
    private long NowNs => clockNs?.Invoke() ?? Environment.TickCount64 * 1_000_000;

    /// <summary>As <see cref="IDriver.Send"/>. A retransmission has its path probed.</summary>
    public int Send(ReadOnlySpan<TxFrame> frames)
    {
        foreach (ref readonly TxFrame frame in frames)
            if ((((FrameHeader*)frame.Header)->Flags & FrameFlags.Resend) != 0)
                Suspect(frame.Peer with { Engine = 0 });
        return driver.Send(frames);
    }

    /// <summary>
    /// As <see cref="IDriver.Receive"/>, without the answers to probes; sends the probes that are due.
    /// </summary>
    public int Receive(Span<RxFrame> frames)
    {
        int received = driver.Receive(frames),
            kept = 0;
        for (int i = 0; i < received; i++)
        {
            if (((FrameHeader*)frames[i].Header)->Type == FrameType.HelloAnswer)
                TakeAnswer(frames[i]);
            // A swap, so that no landing buffer is lost.
            else if (kept++ != i)
                (frames[kept - 1], frames[i]) = (frames[i], frames[kept - 1]);
        }
        if (kept == 0 && received > 0)
            driver.Release();
        // Only with nothing left to read: an answer may have waited there while the owner was idle.
        if (received < frames.Length && NowNs is var now && (now >= _dueNs || _stepped != _paths))
            Step(now);
        return kept;
    }

    /// <summary>
    /// Probes by itself, until <paramref name="done"/>. Frames for the page client are late, and dropped.
    /// </summary>
    public void Run(Func<bool> done)
    {
        const long PauseNs = 10_000_000;
        var frames = new RxFrame[16];
        do
        {
            _ = Receive(frames);
            driver.Release();
            if (!done())
                SiloDiscovery.Wait(driver, Math.Min(PauseNs, _dueNs - NowNs));
        } while (!done() && !driver.Disconnected);
    }

    public void Dispose()
    {
        _link.Dispose();
        driver.Dispose();
    }

    private void Suspect(PeerAddress peer)
    {
        foreach (BypassPath path in _paths)
        {
            if (path.Address != peer)
                continue;
            path.Suspect();
            _dueNs = Math.Min(_dueNs, path.DueNs);
        }
    }

    private void Step(long nowNs)
    {
        _dueNs = long.MaxValue;
        foreach (BypassPath path in _stepped = _paths)
        {
            if (nowNs >= path.DueNs)
                Probe(path, nowNs);
            _dueNs = Math.Min(_dueNs, path.DueNs);
        }
    }

    private void Probe(BypassPath path, long nowNs)
    {
        PathState before = path.State;
        bool pads = path.Probe(nowNs);
        // Also for an empty probe: the question starts the driver's search for the path's MTU.
        int full = Math.Min(driver.MaxPayloadTo(path.Address), Layout.PageSize);
        var probe = (ProbeRequest*)_link.Begin(FrameType.Hello);
        probe->ProgramId = _id;
        _link.Add(path.Address, ProbeFrames.Pad(&probe->Header, pads ? full : 0));
        _link.Flush();
        _link.Clear();
        if (path.State != before)
            changed();
    }

    private void TakeAnswer(in RxFrame frame)
    {
        if (_link.Open(frame, out FrameHeader* answer) != FrameFault.None || ((ProbeReply*)answer)->ProgramId != _id)
            return;
        foreach (BypassPath path in _paths)
        {
            if (path.Silo.Value != answer->Incarnation)
                continue;
            PathState before = path.State;
            if (answer->Length == 0 && (answer->Flags & FrameFlags.Probe) != 0)
                path.Answered(NowNs);
            else
                path.Prove(NowNs);
            _dueNs = Math.Min(_dueNs, path.DueNs);
            if (path.State != before)
                changed();
        }
    }
}
