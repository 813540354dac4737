using System.Numerics;
using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Keys;

namespace Rum.FastPath.Client;

/// <content>The steps of a poll, and waiting for the next one.</content>
public sealed unsafe partial class PageClient
{
    /// <inheritdoc/>
    public int LandingBuffers => _landing.Wanted;

    /// <inheritdoc/>
    public bool NeedsTimers => true;

    /// <inheritdoc/>
    public long NextDeadlineNs
    {
        get
        {
            if (_router.FirstFailed >= 0 || _direct.First >= 0)
                return 0;
            long next = Math.Min(_router.NextRetryNs, _takeOvers.NextDueNs);
            foreach (ClientPort port in _routes.Ports)
                next = Math.Min(next, port.DueNs);
            foreach (ClientPeer peer in _routes.Peers)
            {
                if (peer.Sent.First < 0)
                    continue;
                next = Math.Min(next, _sender.NextResendNs(peer));
                if (_routes.AnyReplicated)
                    next = Math.Min(next, _router.NextMoveNs(peer));
            }
            return next;
        }
    }

    /// <summary>Its queues and tables. The owner's thread.</summary>
    public IReadOnlyList<QueueLength> Queues =>
        [
            new("requests", _slots.Used, Capacity),
            new("take-overs", _takeOvers.Count, TakeOvers.Max),
            new("buffers lent", _landing.Count, _landing.Capacity),
            new("silos reached through others", _relays.Count, _routes.Peers.Length),
        ];

    /// <inheritdoc/>
    public void Lend(byte* buffer) => _landing.Add(buffer);

    /// <inheritdoc/>
    public void Submit()
    {
        foreach (ClientPort port in _routes.Ports)
            port.Link.Flush();
    }

    /// <inheritdoc/>
    public int Poll(long nowNs, Span<PageCompletion> completions)
    {
        if (_offers.Any)
            FollowRoutes();
        _assemblies.TakeBack();
        int count = ReportFailures(completions);
        foreach (ClientPort port in _routes.Ports)
        {
            port.Driver.Release();
            count += _answers.Receive(port, nowNs, completions[count..]);
            _routes.LookAfter(port);
        }
        if (_direct.AreDue())
            count += ReadDirectly(completions[count..]);
        foreach (ClientPeer peer in _routes.Peers)
        {
            if (peer.Sent.First < 0 && !peer.HasQueued)
                continue;
            if (_routes.AnyReplicated)
                _router.MoveReads(peer, nowNs);
            _sender.ResendDue(peer, nowNs);
        }
        _sender.SendQueued();
        _router.RetryParked(nowNs);
        if (_takeOvers.Count > 0)
            count += _takeOvers.Advance(nowNs, completions[count..]);
        Submit();
        return count;
    }

    /// <inheritdoc/>
    public int WaitDescriptors(Span<int> descriptors)
    {
        int count = 0;
        foreach (ClientPort port in _routes.Ports)
        {
            if (port.Driver.WaitDescriptor < 0)
                return -1;
            descriptors[count++] = port.Driver.WaitDescriptor;
        }
        return count;
    }

    /// <inheritdoc/>
    public bool PrepareWait()
    {
        bool idle = _router.FirstFailed < 0 && _direct.First < 0 && !_takeOvers.HasEnded && !_offers.Any;
        foreach (ClientPort port in _routes.Ports)
            idle &= port.Link.Count == 0 && port.Driver.PrepareWait();
        return idle;
    }

    /// <inheritdoc/>
    public void FinishWait()
    {
        foreach (ClientPort port in _routes.Ports)
            port.Driver.FinishWait();
    }

    /// <summary>
    /// Checks that every slot is in the list that its state names, and in no other, and that what peers count is what
    /// they have. For tests and the simulator. Slow: it looks at every slot.
    /// </summary>
    public void CheckInvariants()
    {
        var seen = new bool[_slots.Count];
        _slots.CheckFree(seen);
        _direct.CheckInvariants(seen);
        _relays.CheckInvariants();
        _sender.CheckInvariants(seen);
        _router.CheckInvariants(seen);
        int used = 0;
        for (int i = 0; i < _slots.Count; i++)
        {
            Invariant.Check(seen[i]);
            if (i < Capacity && _slots[i]->State != RequestState.Free)
                used++;
        }
        Invariant.Check(used == _slots.Used);
    }

    private void FollowRoutes()
    {
        var change = new RouteChange(_routes, _offers.Take(out IDriver[] skipped)!, _options);
        EndUnused(skipped, change);
        _takeOvers.Follow(change);
        _router.Follow(change);
        ClientPort[] gone = _routes.Adopt(change);
        _landing.SetPorts(change.Ports);
        foreach (ClientPort port in change.Ports)
            (port.Driver as SealedDriver)?.DecryptInto(_answers);
        _relays.FollowRoutes(_frames.Session, _options.NowNs);
        foreach (ClientPort port in gone)
        {
            _landing.TakeBack(port);
            _routes.Retire(port);
        }
        _router.RetryParked(long.MaxValue);
    }

    /// <summary>Ends drivers of routes that never came into force, unless others have them too.</summary>
    private void EndUnused(IDriver[] skipped, RouteChange? change)
    {
        foreach (IDriver driver in skipped)
            if (!_routes.Uses(driver) && change?.Uses(driver) != true)
                driver.Dispose();
    }

    private int ReportFailures(Span<PageCompletion> completions)
    {
        int count = 0;
        while (_router.FirstFailed >= 0 && count < completions.Length)
        {
            int index = _router.FirstFailed;
            RequestSlot* slot = _slots[index];
            if (slot->TakesOver)
            {
                _takeOvers.NotLevelled(index);
                continue;
            }
            int place = BitOperations.TrailingZeroCount(slot->Pending);
            completions[count++] = AnswerReader.CompletionOf(slot, (long)slot->Page + place, slot->Failure);
            _counts.Value.Failed++;
            slot->Pending &= slot->Pending - 1;
            if (slot->Pending == 0)
                _router.End(index);
        }
        return count;
    }

    private int ReadDirectly(Span<PageCompletion> completions)
    {
        int count = 0,
            most = Math.Min(completions.Length, DirectReads.PagesPerPoll);
        while (_direct.First >= 0 && count < most)
        {
            int index = _direct.First;
            if (!_direct.TryRead(index, count, ref completions[count]))
            {
                _counts.Value.DirectReadsAsked++;
                _direct.Remove(index);
                _sender.Enqueue(index);
                continue;
            }
            count++;
            if (_slots[index]->Pending == 0)
                _router.End(index);
        }
        return count;
    }
}
