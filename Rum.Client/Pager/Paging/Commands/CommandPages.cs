using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

/// <summary>
/// How application threads give the pager commands while it blocks in read(userfaultfd): each command slot has a page
/// registered with the same descriptor. Touching it is the call, and resolving the fault is the completion. The touch
/// is a libc call with the GC transition, so that a collection of our own runtime never waits for it.
/// </summary>
internal sealed unsafe class CommandPages : IDisposable
{
    // The last slot is for commands that never wait for others. Those that fill the rest may be waiting for one of
    // them, as pins do for cache capacity.
    private const int Count = 65,
        Reserved = Count - 1;
    private const int Idle = 0,
        Posted = 1,
        Taken = 2;

    private readonly Userfaultfd _uffd;
    private readonly nint _pages;
    private readonly PagerCommand[] _commands = new PagerCommand[Count];
    private readonly int[] _states = new int[Count];
    private readonly Stack<int> _unused = new(Enumerable.Range(0, Reserved));
    private readonly object _lock = new();
    private readonly Lock _reserved = new();

    internal CommandPages(Userfaultfd uffd)
    {
        _uffd = uffd;
        _pages = LinuxPageMapper.Reserve(Count << Layout.PageShift, PagerNative.ProtRead | PagerNative.ProtWrite);
        Invariant.Check(uffd.RegisterRange(_pages, Count << Layout.PageShift, false) >= 0);
        for (int i = 0; i < Count; i++)
            _commands[i] = new PagerCommand { Tag = i };
    }

    /// <summary>A free command slot, waiting for one when all are in use.</summary>
    internal PagerCommand Claim(PagerCommandKind kind)
    {
        lock (_lock)
        {
            while (_unused.Count == 0)
                Monitor.Wait(_lock);
            return Prepare(_unused.Pop(), kind);
        }
    }

    /// <summary>The same for a command that ends at once, however many others are waiting.</summary>
    internal PagerCommand ClaimReserved(PagerCommandKind kind)
    {
        _reserved.Enter();
        return Prepare(Reserved, kind);
    }

    /// <summary>Gives the command to the pager, waits for its end, and gives the slot back.</summary>
    internal RumError Call(PagerCommand command, out nint address, out Incarnation silent)
    {
        nint page = PageOf(command.Tag);
        LinuxPageMapper.GiveBack(page, Layout.PageSize);
        Volatile.Write(ref _states[command.Tag], Posted);
        byte ignored;
        PagerNative.Memcpy(&ignored, (void*)page, 1);
        RumError result = command.Result;
        address = command.ResultAddress;
        silent = command.Silent;
        if (command.Tag == Reserved)
        {
            _reserved.Exit();
            return result;
        }

        lock (_lock)
        {
            _unused.Push(command.Tag);
            Monitor.Pulse(_lock);
        }

        return result;
    }

    /// <summary>
    /// Pager thread: the command whose page an address is in; null when it is none, or its message is a repetition.
    /// </summary>
    internal PagerCommand? Take(nint address, out bool isCommand)
    {
        long index = (address - _pages) >> Layout.PageShift;
        isCommand = address >= _pages && index < Count;
        if (!isCommand || Volatile.Read(ref _states[index]) != Posted)
            return null;
        _states[index] = Taken;
        return _commands[index];
    }

    /// <summary>Pager thread: lets the thread that called go on.</summary>
    internal void Complete(PagerCommand command)
    {
        Volatile.Write(ref _states[command.Tag], Idle);
        while (_uffd.ZeroPages(PageOf(command.Tag), Layout.PageSize) == -PagerNative.Eagain) { }
    }

    /// <inheritdoc/>
    public void Dispose() => SparseAreas.Unmap(_pages, Count << Layout.PageShift);

    private PagerCommand Prepare(int slot, PagerCommandKind kind)
    {
        PagerCommand command = _commands[slot];
        (command.Kind, command.Address, command.Length, command.Region) = (kind, 0, 0, default);
        (command.Why, command.Pages, command.Skipped, command.Work) = (RumError.None, default, null, null);
        command.Cancelled = 0;
        command.WriteBack = command.Flushed = command.SharesOnly = false;
        return command;
    }

    private nint PageOf(int index) => _pages + (index << Layout.PageShift);
}
