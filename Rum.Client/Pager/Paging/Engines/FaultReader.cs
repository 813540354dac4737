using System.Numerics;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

/// <summary>
/// Reads the messages of one engine: directly while they all come from one userfaultfd, and otherwise through epoll.
/// </summary>
internal sealed unsafe class FaultReader : IDisposable
{
    private const int InboxTag = LaneSet.Max;

    private readonly LaneDescriptors _descriptors;
    private readonly LaneSet _lanes;
    private readonly Userfaultfd _home;
    private readonly FileDescriptor? _epoll;
    private readonly int[] _uffds = new int[LaneSet.Max];
    private int _uffdCount;
    private uint _watched;

    /// <summary><paramref name="hasInbox"/>: the first engine will forward faults to this one.</summary>
    internal FaultReader(LaneDescriptors descriptors, LaneSet lanes, bool hasInbox)
    {
        (_descriptors, _lanes, _home) = (descriptors, lanes, descriptors[lanes.Home]);
        if (hasInbox || !BitOperations.IsPow2(lanes.Mask))
            _epoll = new(Polling.epoll_create1(Polling.EPOLL_CLOEXEC), nameof(Polling.epoll_create1));
        if (hasInbox)
        {
            Inbox = new FaultInbox();
            Change(Polling.EPOLL_CTL_ADD, Inbox.Descriptor, InboxTag, Polling.EPOLLIN | Polling.EPOLLET);
        }

        FollowLanes();
    }

    internal FaultInbox? Inbox { get; }

    /// <summary>The userfaultfds on which threads can be waiting for this engine.</summary>
    internal ReadOnlySpan<int> Uffds => _uffds.AsSpan(0, _uffdCount);

    /// <summary>Blocks until a thread faults. Returns the number of messages, or less than 1 for none.</summary>
    internal int ReadWait(UserfaultfdAbi.Message* messages, int most) =>
        _watched == 0 ? _home.ReadWait(messages, most) : ReadReady(messages, most, waits: true);

    /// <summary>The same without blocking.</summary>
    internal int ReadNow(UserfaultfdAbi.Message* messages, int most) =>
        _watched == 0 ? _home.ReadNow(messages, most) : ReadReady(messages, most, waits: false);

    /// <summary>Gives a descriptor that poll(2) reports when a message comes. False: there are some already.</summary>
    internal bool PreparePoll(out int descriptor)
    {
        descriptor = _watched == 0 ? _home.Descriptor : _epoll!.Value;
        _home.SetNonBlocking(true);
        return Inbox?.PrepareWait() ?? true;
    }

    /// <summary>Reads just the lanes that the engine has now.</summary>
    internal void FollowLanes()
    {
        uint lanes = _lanes.OwnsAll ? 1u : _lanes.Mask,
            watched = Inbox is null && BitOperations.IsPow2(lanes) ? 0 : lanes;
        _uffdCount = 0;
        if (Inbox is not null)
            _uffds[_uffdCount++] = _descriptors[0].Descriptor;
        for (int lane = 0; lane < _lanes.Count; lane++)
        {
            if ((lanes >> lane & 1) != 0)
                _uffds[_uffdCount++] = _descriptors[lane].Descriptor;
            if (((watched ^ _watched) >> lane & 1) == 0)
                continue;
            _descriptors[lane].SetNonBlocking(true);
            int operation = (watched >> lane & 1) != 0 ? Polling.EPOLL_CTL_ADD : Polling.EPOLL_CTL_DEL;
            Change(operation, _descriptors[lane].Descriptor, lane, Polling.EPOLLIN);
        }

        _watched = watched;
    }

    public void Dispose()
    {
        _epoll?.Dispose();
        Inbox?.Dispose();
    }

    private void Change(int operation, int descriptor, int tag, uint events)
    {
        var wanted = new epoll_event { events = events, data = (ulong)tag };
        ErrnoException.Check(Polling.epoll_ctl(_epoll!.Value, operation, descriptor, &wanted), "epoll_ctl");
    }

    // Each source gets an equal part of the batch, so that a busy one does not starve the others.
    private int ReadReady(UserfaultfdAbi.Message* messages, int most, bool waits)
    {
        epoll_event* ready = stackalloc epoll_event[LaneSet.Max + 1];
        bool blocks = waits && (Inbox?.PrepareWait() ?? true);
        int sources = Polling.epoll_wait(_epoll!.Value, ready, LaneSet.Max + 1, blocks ? -1 : 0);
        Inbox?.FinishWait();
        int count = Inbox?.Take(messages, most / 2) ?? 0;
        for (int i = 0; i < sources && count < most; i++)
        {
            int part = Math.Max((most - count) / (sources - i), 1);
            if (ready[i].data != InboxTag)
                count += Math.Max(_descriptors[(int)ready[i].data].ReadNow(messages + count, part), 0);
        }

        return count;
    }
}
