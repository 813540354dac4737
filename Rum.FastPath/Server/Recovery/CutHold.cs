using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Server;

/// <summary>
/// Holding acknowledgements while a snapshot is cut. Why holding makes one: let page B be written after page A was
/// acknowledged. If B is in the cut it was applied before its silo's mark, and every mark comes after every silo holds
/// and before any has let go. So A was acknowledged before its silos held, and is in their marks too.
/// </summary>
internal sealed unsafe class CutHold(PagePool pool)
{
    private const int HeldMax = 4096;

    private readonly List<HeldAnswer> _held = [];
    private ulong _cut,
        _released;
    private long _untilNs;
    private bool _marked;

    /// <summary>The cut that is being made, 0 for none.</summary>
    public ulong Cut => _cut;

    /// <summary>What is held.</summary>
    public QueueLength Queue => new("acknowledgements held for a cut", _held.Count, HeldMax);

    /// <summary>Whether it has held for too long: then there is no cut.</summary>
    public bool IsOver(long nowNs) => _cut != 0 && nowNs >= _untilNs;

    /// <summary>
    /// Takes a step of a cut under the view in force. <paramref name="letsGo"/>: nothing is to be held any more.
    /// </summary>
    public PageStatus TakeStep(in CutRequest request, ulong view, long nowNs, out bool letsGo)
    {
        letsGo = false;
        ulong cut = request.SnapshotPoint;
        if (cut == 0)
            return PageStatus.Malformed;
        switch (request.Step)
        {
            case CutStep.Hold:
                if (_cut == cut)
                    return PageStatus.Ok;
                // A frame that comes late: marked once more, the cut would be what this silo has now.
                if (_released == cut)
                    return PageStatus.TimedOut;
                // Under another view other silos may have the shards.
                if (request.RequiredViewIndex != view)
                    return PageStatus.NotReady;
                if (_cut != 0)
                    return PageStatus.Superseded;
                _cut = cut;
                _untilNs = nowNs + Math.Clamp(request.HoldNs, PageServer.HoldNsMax, PageServer.DistantHoldNsMax);
                _marked = false;
                return PageStatus.Ok;
            case CutStep.Mark:
                if (_cut != cut)
                    return PageStatus.TimedOut;
                if (!_marked)
                    pool.MarkCut(cut);
                _marked = true;
                return PageStatus.Ok;
            case CutStep.Release:
                if (_released == cut)
                    return PageStatus.Ok;
                if (_cut != cut || !_marked)
                    return PageStatus.TimedOut;
                _released = cut;
                letsGo = true;
                return PageStatus.Ok;
            case CutStep.Void:
                letsGo = _cut == cut;
                if (pool.Cut == cut)
                    pool.EndCut();
                return PageStatus.Ok;
            default:
                return PageStatus.Malformed;
        }
    }

    /// <summary>An acknowledgement waits until the cut is made. False: there are too many.</summary>
    public bool TryHold(in HeldAnswer answer)
    {
        // Like a lost frame, it is asked for again.
        if (_held.Count == HeldMax)
            return false;
        _held.Add(answer);
        return true;
    }

    /// <summary>Holds no more, and gives what waited. A cut that wasn't released by its step is none.</summary>
    public HeldAnswer[] LetGo()
    {
        _cut = 0;
        if (_held.Count == 0)
            return [];
        HeldAnswer[] held = [.. _held];
        _held.Clear();
        return held;
    }
}

/// <summary>An acknowledgement that waits: whose, and of what.</summary>
internal readonly record struct HeldAnswer(int Port, PeerAddress Peer, FrameHeader Request, PageVersion Version);
