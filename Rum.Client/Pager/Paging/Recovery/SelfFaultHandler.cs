using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

/// <summary>
/// Helps the pager thread where it faults itself, on a page that the program gave to the kernel (madvise) at the very
/// moment when it looked at it: nobody else would answer. A thread that sleeps while the pager looks at no pages.
/// </summary>
internal sealed unsafe class SelfFaultHandler : IDisposable
{
    // Each tick on another CPU costs the pager's next move an interrupt there.
    private const int TickMs = 20;
    private const int QuietTicks = 50;
    private const int MessageBatch = 16;

    // What the pager thread and this one do at a page, in one word: either begins only where it finds the other out of
    // its way.
    private const int Nothing = 0,
        Looks = 1,
        Helps = 2;

    private readonly LaneDescriptors _descriptors;
    private readonly LaneSet _lanes;
    private readonly FaultInbox? _inbox;
    private readonly LinuxPageMapper _mapper;
    private readonly AutoResetEvent _call = new(false);
    private readonly Thread _thread;
    private int _pager;
    private int _state;
    private nint _page;
    private int _looks;
    private int _sleeps;
    private volatile bool _stop;

    internal SelfFaultHandler(LaneDescriptors descriptors, LaneSet lanes, FaultInbox? inbox, LinuxPageMapper mapper)
    {
        (_descriptors, _lanes, _inbox, _mapper) = (descriptors, lanes, inbox, mapper);
        _thread = new Thread(Run) { IsBackground = true, Name = "rum-self-faults" };
        _thread.Start();
    }

    /// <summary>Another thread is the pager from now on.</summary>
    internal void PagerChanged() => _pager = 0;

    /// <summary>Pager thread: looks at a page now.</summary>
    internal void Begin(nint page)
    {
        if (_pager == 0)
            _pager = PagerNative.Gettid();
        _page = page;
        Volatile.Write(ref _state, Looks);
        // A full barrier: either this sees the other asleep, or that one sees the change.
        Interlocked.Increment(ref _looks);
        if (Volatile.Read(ref _sleeps) != 0)
            _call.Set();
    }

    /// <summary>Pager thread: has seen it. From now on the page may go, and nobody fills its place.</summary>
    internal void End()
    {
        while (Interlocked.CompareExchange(ref _state, Nothing, Looks) != Looks)
            _ = Scheduling.sched_yield();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _stop = true;
        _call.Set();
        _thread.Join();
    }

    private void Run()
    {
        int quiet = 0;
        while (!_stop)
        {
            int before = Volatile.Read(ref _looks);
            _call.WaitOne(TickMs);
            if (Volatile.Read(ref _looks) != before)
            {
                quiet = 0;
            }
            else if (Volatile.Read(ref _state) == Looks)
            {
                Help();
            }
            else if (++quiet >= QuietTicks)
            {
                Interlocked.Exchange(ref _sleeps, 1);
                if (Volatile.Read(ref _looks) == before && !_stop)
                    _call.WaitOne();
                Volatile.Write(ref _sleeps, 0);
                quiet = 0;
            }
        }
    }

    private void Help()
    {
        UserfaultfdAbi.Message* messages = stackalloc UserfaultfdAbi.Message[MessageBatch];
        for (int lane = 0; lane < _lanes.Count; lane++)
            if (_lanes.Has(lane))
                Help(_descriptors[lane], messages, _descriptors[lane].ReadAside(messages, MessageBatch));
        if (_inbox is not null)
            Help(_descriptors[0], messages, _inbox.Take(messages, MessageBatch));
    }

    private void Help(Userfaultfd uffd, UserfaultfdAbi.Message* messages, int count)
    {
        for (int i = 0; i < count; i++)
        {
            nint page = (nint)messages[i].Address & ~(nint)(Layout.PageSize - 1);
            if (messages[i].Event != UserfaultfdAbi.EventPagefault)
                continue;
            if (messages[i].Thread == _pager)
                HelpPager(uffd, page, (messages[i].Flags & UserfaultfdAbi.PagefaultFlagWp) != 0);
            uffd.WakeRange(page, Layout.PageSize);
        }
    }

    // A message may come twice, or late: its page may be on its way out by now, and would lose its bytes to zeros.
    private void HelpPager(Userfaultfd uffd, nint page, bool isProtected)
    {
        if (Interlocked.CompareExchange(ref _state, Helps, Looks) != Looks)
            return;
        if (page == _page)
        {
            if (isProtected)
                uffd.ProtectPages(page, Layout.PageSize, false);
            else
                _mapper.FillGiven(page);
        }

        Volatile.Write(ref _state, Looks);
    }
}
