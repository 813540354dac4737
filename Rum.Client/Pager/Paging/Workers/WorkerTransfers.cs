using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>A read into adjacent frames, or a write from them.</summary>
internal readonly record struct Transfer(
    PageOperation Operation,
    SegmentHandle Segment,
    long Page,
    int Count,
    ulong Cookie,
    nint Frames
);

/// <summary>
/// The reads and writes of one worker. Its channel has its own socket and makes its own keys, so workers share no key
/// and no nonce.
/// </summary>
internal sealed unsafe class WorkerTransfers(IPageChannel channel)
{
    private const int Capacity = 512,
        BurstPages = 64;

    private readonly WorkQueue<Transfer> _orders = new(Capacity);
    private readonly WorkQueue<PageCompletion> _completions = new(Capacity);

    // Guards the channel, the transfers that it has, and the removal of orders. The pager rarely takes it.
    private readonly Lock _lock = new();
    private readonly (Transfer Order, int Left)[] _begun = new (Transfer, int)[Capacity];
    private readonly Stack<int> _unused = new(Enumerable.Range(0, Capacity));
    private readonly PageCompletion[] _burst = new PageCompletion[BurstPages];
    private int _added;
    private volatile int _ended,
        _pathPages,
        _writePages = 1;

    /// <summary>It is 0 only when the pager has taken all completions too.</summary>
    internal int Outstanding => _added - _ended + (HasCompletions ? 1 : 0);

    internal bool HasCompletions => _completions.Count > 0;

    /// <inheritdoc cref="IPageChannel.PathPages"/>
    internal int PathPages => _pathPages;

    /// <summary>How many pages its last write could have had.</summary>
    internal int WritePages => _writePages;

    /// <summary>The pager's thread.</summary>
    internal bool TryAdd(in Transfer order)
    {
        if (Outstanding >= Capacity)
            return false;
        _added++;
        _orders.Add(order);
        return true;
    }

    /// <summary>The pager's thread.</summary>
    internal int TakeCompletions(Span<PageCompletion> completions) => _completions.MoveTo(completions);

    /// <summary>The pager's thread. Afterwards the worker touches no frame of the transfers with this cookie.</summary>
    internal int Cancel(ulong cookie)
    {
        lock (_lock)
        {
            int count = 0;
            for (int left = _orders.Count; left > 0; left--)
            {
                Transfer order = _orders.First;
                _orders.RemoveFirst();
                if (order.Cookie == cookie)
                    (_added, count) = (_added - 1, count + 1);
                else
                    _orders.Add(order);
            }
            for (int index = 0; index < Capacity; index++)
            {
                if (_begun[index].Left == 0 || _begun[index].Order.Cookie != cookie)
                    continue;
                _begun[index].Order = _begun[index].Order with { Frames = 0 };
                count += channel.Cancel((ulong)index);
            }
            return count;
        }
    }

    /// <summary>The pager's thread.</summary>
    internal void Settle(in SegmentHandle segment)
    {
        lock (_lock)
            channel.Settle(segment);
    }

    /// <summary>The worker sends and receives. Returns how many completions it has added.</summary>
    internal int Step(long nowNs, out bool hasEnded)
    {
        lock (_lock)
        {
            while (_orders.Count > 0 && TryBegin(_orders.First))
                _orders.RemoveFirst();
            channel.Submit();
            int count = _unused.Count == Capacity || _completions.Room < BurstPages ? 0 : channel.Poll(nowNs, _burst),
                ended = 0;
            foreach (ref PageCompletion completion in _burst.AsSpan(0, count))
                ended += Complete(ref completion) ? 1 : 0;
            _completions.Add(_burst.AsSpan(0, count));
            (_ended, _pathPages, hasEnded) = (_ended + ended, channel.PathPages, ended > 0);
            return count;
        }
    }

    /// <summary>How many descriptors a sleeping worker must watch, and until when. -1: it must go on.</summary>
    internal int PrepareWait(Span<int> descriptors, out long untilNs)
    {
        lock (_lock)
        {
            untilNs = long.MaxValue;
            if (_unused.Count == Capacity)
                return 0;
            untilNs = channel.NextDeadlineNs;
            return _completions.Room >= BurstPages && channel.PrepareWait() ? channel.WaitDescriptors(descriptors) : -1;
        }
    }

    internal void FinishWait()
    {
        lock (_lock)
            channel.FinishWait();
    }

    private bool TryBegin(in Transfer order)
    {
        (int index, bool reads) = (_unused.Peek(), order.Operation == PageOperation.Read);
        bool isTaken = reads
            ? channel.TryRead(order.Segment, order.Page, order.Count, (ulong)index, (byte*)order.Frames)
            : channel.TryWrite(order.Segment, order.Page, order.Count, (byte*)order.Frames, (ulong)index);
        if (!reads)
            _writePages = channel.PagesPerWrite(order.Segment, order.Page);
        if (isTaken)
            _begun[_unused.Pop()] = (order, reads ? order.Count : 1);
        return isTaken;
    }

    // Returns whether it was the last of its transfer.
    private bool Complete(ref PageCompletion completion)
    {
        int index = (int)completion.Cookie;
        ref readonly Transfer order = ref _begun[index].Order;
        completion.Cookie = order.Cookie;
        if (order.Operation == PageOperation.Read && completion.Status == PageStatus.Ok)
        {
            // The channel's own buffer is valid only until the next poll.
            byte* frame = (byte*)order.Frames + ((completion.Page - order.Page) << Layout.PageShift);
            if (order.Frames == 0)
                completion.Status = PageStatus.TimedOut;
            else if (completion.Image != frame)
                CacheRoom.Copy(frame, completion.Image);
            completion.Image = order.Frames == 0 ? null : frame;
        }
        if (--_begun[index].Left > 0)
            return false;
        _unused.Push(index);
        return true;
    }
}
