using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Client;

/// <summary>A silo that takes part in a cut.</summary>
internal readonly record struct CutSilo(PeerAddress Peer, Incarnation Incarnation, string Name);

/// <summary>
/// Leads silos through the steps of a cut: each by all before the next by any, each with its answer of all. Owns its
/// driver. One thread, which it blocks for some milliseconds, or which asks for the end itself (<see cref="Begin"/>).
/// </summary>
/// <param name="driver">The way to the silos.</param>
/// <param name="clockNs">A monotonic clock; null: the system's.</param>
internal sealed unsafe class CutCaller(IDriver driver, Func<long>? clockNs = null) : IDisposable
{
    private const long ResendNs = 4_000_000;
    private readonly FrameLink _link = new(driver);
    private readonly RxFrame[] _rx = new RxFrame[32];
    private uint _counter;
    private CutStep _step;
    private ulong _cut,
        _viewDecree;
    private uint _generation;
    private IReadOnlyList<CutSilo> _silos = [];
    private bool[] _answered = [];
    private long _untilNs,
        _sentNs;

    /// <summary>When <see cref="TryEnd"/> has something to do though nothing has come.</summary>
    public long NextDeadlineNs => Math.Min(_sentNs + ResendNs, _untilNs);

    /// <inheritdoc cref="CutRequest.HoldNs"/>
    internal long HoldNs { get; set; }

    private long Now => clockNs is null ? MonotonicClock.NowNs : clockNs();

    /// <summary>
    /// Asks all silos to take a step, and waits until all have answered. Null: all did; else why not.
    /// </summary>
    /// <param name="step">The step.</param>
    /// <param name="cut">The cut's name, not 0 and never used before.</param>
    /// <param name="silos">The silos.</param>
    /// <param name="generation">What frames of the cluster carry.</param>
    /// <param name="viewDecree">The view under which they must be.</param>
    /// <param name="untilNs">When to give up, by the monotonic clock.</param>
    public string? Take(
        CutStep step,
        ulong cut,
        IReadOnlyList<CutSilo> silos,
        uint generation,
        ulong viewDecree,
        long untilNs
    )
    {
        Begin(step, cut, silos, generation, viewDecree, untilNs);
        string? failure;
        while (!TryEnd(out failure))
        {
            Span<int> descriptors = [driver.WaitDescriptor];
            if (driver.PrepareWait())
                Polling.WaitReadable(descriptors, Math.Max(100_000, NextDeadlineNs - Now));
            driver.FinishWait();
        }
        return failure;
    }

    /// <summary>Begins what <see cref="Take"/> does; <see cref="TryEnd"/> is asked for the end.</summary>
    public void Begin(
        CutStep step,
        ulong cut,
        IReadOnlyList<CutSilo> silos,
        uint generation,
        ulong viewDecree,
        long untilNs
    )
    {
        _counter++;
        (_step, _cut, _silos, _generation, _viewDecree, _untilNs) = (step, cut, silos, generation, viewDecree, untilNs);
        _answered = new bool[silos.Count];
        _sentNs = long.MinValue / 2;
    }

    /// <summary>
    /// Takes what has come, and asks again whom it is time to. True: the step has ended, as <see cref="Take"/> says.
    /// </summary>
    public bool TryEnd(out string? failure)
    {
        int received;
        do
        {
            received = driver.Receive(_rx);
            failure = Receive(_rx.AsSpan(0, received));
            driver.Release();
        } while (received > 0 && failure is null);
        int missing = Array.IndexOf(_answered, false);
        if (failure is not null || missing < 0)
            return true;
        long now = Now;
        if (now >= _untilNs)
        {
            failure = $"silo {_silos[missing].Name} did not answer in time";
            return true;
        }
        if (now - _sentNs < ResendNs)
            return false;
        _sentNs = now;
        for (int i = 0; i < _silos.Count; i++)
            if (!_answered[i])
                Send(_silos[i]);
        _link.Flush();
        return false;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _link.Dispose();
        driver.Dispose();
    }

    /// <summary>Notes who has taken the step. Not null: somebody refuses to.</summary>
    private string? Receive(Span<RxFrame> frames)
    {
        foreach (ref readonly RxFrame frame in frames)
        {
            if (!TryRead(frame, out CutReply reply))
                continue;
            int silo = IndexOf(_silos, reply.Header.Incarnation, frame.Peer);
            if (silo < 0 || _answered[silo])
                continue;
            if (reply.Status != PageStatus.Ok)
                return $"silo {_silos[silo].Name}: {Words(reply.Status)}";
            _answered[silo] = true;
        }
        return null;
    }

    private void Send(in CutSilo silo)
    {
        if (!_link.MakeRoom(1))
            return;
        var request = (CutRequest*)_link.Begin(FrameType.Cut);
        request->Header.Generation = _generation;
        request->Header.Incarnation = silo.Incarnation.Value;
        request->Step = _step;
        request->HoldNs = HoldNs;
        request->RequestCounter = _counter;
        request->SnapshotPoint = _cut;
        request->RequiredViewIndex = _viewDecree;
        _link.Add(silo.Peer, null);
    }

    private bool TryRead(in RxFrame frame, out CutReply reply)
    {
        reply = default;
        if (_link.Open(frame, out FrameHeader* opened) != FrameFault.None)
            return false;
        reply = *(CutReply*)opened;
        return reply.Header.Type == FrameType.CutAnswer
            && reply.RequestCounter == _counter
            && reply.SnapshotPoint == _cut;
    }

    // A restarted silo answers by another incarnation, which then is what it says.
    private static int IndexOf(IReadOnlyList<CutSilo> silos, ulong incarnation, PeerAddress peer)
    {
        for (int i = 0; i < silos.Count; i++)
            if (silos[i].Incarnation.Value == incarnation || silos[i].Peer == peer)
                return i;
        return -1;
    }

    private static string Words(PageStatus status) =>
        status switch
        {
            PageStatus.NotReady => "it currently has another view of the cluster",
            PageStatus.StaleIncarnation => "it has restarted",
            PageStatus.StaleEpoch => "it belongs to another generation of the cluster",
            PageStatus.Superseded => "it is holding writes for another snapshot point",
            PageStatus.TimedOut => "it had to resume writes before all silos had marked the snapshot point",
            _ => $"{status}",
        };
}
