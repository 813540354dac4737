using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

/// <summary>
/// The pager of a process: one thread, one userfaultfd, one cache. See <see cref="PagerEngine"/> for what it decides.
/// </summary>
public sealed partial class Pager : IPager, IResidentAccess
{
    private readonly Userfaultfd _uffd;

    // The same where a thread handles faults; in inline mode one of its own, since there the other sends no messages.
    private readonly Userfaultfd _commandUffd;
    private readonly LinuxPageMapper _mapper;
    private readonly CommandPages _commands;
    private readonly LockTripwire _tripwire;
    private readonly SelfFaultHandler? _selfFaults;
    private readonly IPageChannel _channel;
    private readonly PagerOptions _options;
    private readonly Thread _thread;
    private readonly CpuPlacement? _placement;
    private readonly PagerEngine _engine;
    private long _managedBytes;
    private readonly Lock _ending = new();
    private bool _disposed;

    private Pager(
        Userfaultfd uffd,
        Userfaultfd commandUffd,
        InlineFaults? faults,
        bool move,
        IPageChannel channel,
        PagerOptions options
    )
    {
        _uffd = uffd;
        _commandUffd = commandUffd;
        _faults = faults;
        _channel = channel;
        _options = options;
        int pages = (int)(options.CacheBytes >> Layout.PageShift);
        _mapper = new LinuxPageMapper(
            uffd,
            PagerEngine.SlotsFor(pages, LinuxPageMapper.PagesPerHuge),
            move,
            faults,
            options.Trace
        )
        {
            IsChannelSlow = options.EvictionBatch > 1,
        };
        _commands = new CommandPages(commandUffd);
        _tripwire = new LockTripwire(commandUffd, _mapper);
        _engine = new PagerEngine(
            _mapper,
            channel,
            new Events(this),
            new PagerEngineOptions
            {
                CachePages = pages,
                FaultTimeoutNs = (long)(options.FaultTimeout.TotalMilliseconds * 1e6),
                GoneTimeoutNs = (long)(options.GoneTimeout.TotalMilliseconds * 1e6),
                EvictionBatch = options.EvictionBatch,
                WindowPages = options.WindowPages,
                HashKey = KernelRandom.Next(),
                PageTrace = options.PageTrace,
                FaultSamples = options.FaultSamples,
                Defect = options.Defect,
            }
        );
        if (faults is not null)
        {
            commandUffd.SetNonBlocking(true);
            s_inline = this;
        }
        else
        {
            _mapper.SelfFaultHandler = _selfFaults = new SelfFaultHandler(uffd, _mapper);
            if (options.FollowFaults && uffd.HasThreadId && IdleClass.Open(TakeOverThread) is { } idle)
                _placement = new CpuPlacement(idle);
        }

        _thread = new Thread(faults is null ? Run : RunInline) { IsBackground = true, Name = "rum-pager" };
        _thread.Start();
    }

    /// <summary>
    /// Opens userfaultfd and starts the pager thread, which from then on owns <paramref name="channel"/>. On failure
    /// <paramref name="why"/> says what to do.
    /// </summary>
    public static RumError Start(IPageChannel channel, PagerOptions options, out Pager? pager, out string why)
    {
        pager = null;
        if (options.CacheBytes < 64 << 10 || options.CacheBytes >> Layout.PageShift > int.MaxValue / 4)
        {
            why = $"a cache of {options.CacheBytes} bytes is out of range: at least 64K, at most 2T";
            return RumError.BadConfiguration;
        }

        bool inline = options.Faults == FaultMode.Inline;
        RumError error = Userfaultfd.Open(inline, out Userfaultfd? uffd, out why);
        if (error != RumError.None)
            return error;
        bool move = options.Mode != PagerMode.Copy && uffd!.HasMove;
        if (options.Mode == PagerMode.Move && !move)
            why = "this kernel has no UFFDIO_MOVE (Linux 6.8 or newer); use copy or auto";
        if (!move && !uffd!.HasWriteProtect)
            why = "this kernel has neither UFFDIO_MOVE nor write-protection for userfaultfd (Linux 5.7 or newer)";
        if (why.Length > 0)
        {
            uffd!.Dispose();
            return RumError.UserfaultfdUnavailable;
        }

        if (!inline)
        {
            pager = new Pager(uffd!, uffd!, null, move, channel, options);
            return RumError.None;
        }

        error = StartInline(uffd!, out Userfaultfd? commandUffd, out InlineFaults? faults, out why);
        if (error == RumError.None)
            pager = new Pager(uffd!, commandUffd!, faults, move, channel, options);
        else
            uffd!.Dispose();
        return error;
    }

    /// <summary>
    /// The block of the heap that an address is in, for the pager thread; see <see cref="PagerEngine"/>.
    /// </summary>
    internal Func<nint, (nint Start, int Bytes)>? BlockAt
    {
        set => _engine.BlockAt = value;
    }

    /// <summary>Whether pages are moved (else copied).</summary>
    public bool Moves => _mapper.Moves;

    /// <summary>
    /// Faults of system calls on remote pointers don't work: userfaultfd was permitted for user mode only.
    /// </summary>
    public bool UserModeOnly => _uffd.UserModeOnly;

    /// <inheritdoc/>
    public RumError Map(in RegionOptions options, out nint address) => Map(options, out address, out _);

    /// <inheritdoc/>
    public RumError Map(in RegionOptions options, out nint address, out Incarnation silent)
    {
        PagerCommand command = _commands.Claim(PagerCommandKind.Map);
        command.Region = options;
        return _commands.Call(command, out address, out silent);
    }

    /// <inheritdoc/>
    public RumError Clone(nint source, in RegionOptions clone, out nint address)
    {
        PagerCommand command = _commands.Claim(PagerCommandKind.Clone);
        (command.Address, command.Region) = (source, clone);
        return _commands.Call(command, out address);
    }

    /// <inheritdoc/>
    public RumError Resize(nint address, long bytes) => Do(PagerCommandKind.Resize, address, bytes);

    /// <inheritdoc/>
    public RumError Unmap(nint address, bool writeBack)
    {
        PagerCommand command = _commands.Claim(PagerCommandKind.Unmap);
        command.Address = address;
        command.WriteBack = writeBack;
        return _commands.Call(command, out _);
    }

    /// <inheritdoc/>
    public RumError Discard(nint address, long length) => Do(PagerCommandKind.Discard, address, length);

    /// <inheritdoc/>
    public RumError Prefetch(nint address, long length) => Do(PagerCommandKind.Prefetch, address, length);

    /// <summary>Starts fetching some pages of a range, which are numbered from its start.</summary>
    internal RumError Prefetch(nint address, long length, ReadOnlyMemory<int> pages) =>
        Do(PagerCommandKind.Prefetch, address, length, pages);

    /// <inheritdoc/>
    public RumError Flush(nint address, long length) => Do(PagerCommandKind.Flush, address, length);

    /// <summary>Flushes every region but those at these sorted addresses.</summary>
    internal RumError FlushExcept(nint[] skipped) => Do(PagerCommandKind.Flush, 0, 0, skipped: skipped);

    /// <inheritdoc cref="ResidentPins.MayFault"/>
    internal bool MayFault(nint address, long length) => _engine.MayFault(address, length);

    /// <inheritdoc/>
    public RumError FlushAndDrop(nint address, long length) => Do(PagerCommandKind.FlushAndDrop, address, length);

    /// <inheritdoc/>
    public RumError Pin(nint address, long length) => Do(PagerCommandKind.Pin, address, length);

    /// <inheritdoc/>
    public RumError Unpin(nint address, long length) => Do(PagerCommandKind.Unpin, address, length);

    /// <inheritdoc/>
    public RumError TryPin(nint address, long length) => _engine.TryPin(address, length);

    /// <inheritdoc/>
    public bool PinsLeaveRoom => _engine.PinsLeaveRoom;

    /// <inheritdoc/>
    public void EndTryPin(nint address, long length) => _engine.EndTryPin(address, length);

    /// <inheritdoc/>
    public RumError Hold(nint address, long length) => Do(PagerCommandKind.Hold, address, length);

    /// <inheritdoc/>
    public void EndHold(nint address, long length) => _engine.EndHold(address, length);

    /// <inheritdoc/>
    public RumError TryCopy(nint remote, nint local, long length, bool write) =>
        _engine.TryCopy(remote, local, length, write);

    /// <inheritdoc/>
    public void Revoke(RumError why)
    {
        lock (_ending)
        {
            if (_disposed)
                return;
            PagerCommand command = _commands.Claim(PagerCommandKind.Revoke);
            command.Why = why;
            _commands.Call(command, out _);
        }
    }

    /// <inheritdoc/>
    public PagerStatistics Statistics => _engine.Statistics(Volatile.Read(ref _managedBytes));

    /// <summary>
    /// Ends the thread and leaves everything mapped: from now on a fault waits until the process is gone. For a process
    /// that is exiting while threads of its program still run.
    /// </summary>
    public void Freeze()
    {
        if (TryEnd())
            EndThread();
    }

    /// <summary>
    /// Unmaps every region, without writing back, and ends the thread. The channel stays its owner's.
    /// </summary>
    public void Dispose()
    {
        if (!TryEnd())
            return;
        EndThread();
        if (_faults is null)
            _engine.Dispose();
        else
            EndInline();
        _selfFaults?.Dispose();
        _commands.Dispose();
        _tripwire.Dispose();
        _mapper.Dispose();
        _uffd.Dispose();
        if (_commandUffd != _uffd)
            _commandUffd.Dispose();
    }

    /// <summary>
    /// Waits for a <see cref="Revoke"/> that is under way: its page must not be taken from under it. A session may end
    /// at any moment, also while its program ends.
    /// </summary>
    private bool TryEnd()
    {
        lock (_ending)
        {
            if (_disposed)
                return false;
            return _disposed = true;
        }
    }

    private void EndThread()
    {
        _commands.Call(_commands.Claim(PagerCommandKind.Stop), out _);
        _thread.Join();
        _placement?.Dispose();
    }

    private RumError Do(
        PagerCommandKind kind,
        nint address,
        long length,
        ReadOnlyMemory<int> pages = default,
        nint[]? skipped = null
    )
    {
        PagerCommand command = _commands.Claim(kind);
        (command.Pages, command.Skipped) = (pages, skipped);
        command.Address = address;
        command.Length = length;
        return _commands.Call(command, out _);
    }
}
