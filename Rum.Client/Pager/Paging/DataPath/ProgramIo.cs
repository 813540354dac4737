using Rum.FastPath.Linux;
using Rum.Pager.Linux;

namespace Rum.Pager.Paging;

/// <summary>Applies <see cref="PinCheck"/> to this process for one engine, and says why memory stays local.</summary>
internal sealed class ProgramIo : IProgramIo, IDisposable
{
    // The library sees none of the program's calls.
    private const IoKinds Io = IoKinds.Unseen;

    private readonly EngineContext _context;
    private readonly PagerReports _reports;
    private PinCheck _pins;
    private int _status;

    internal ProgramIo(EngineContext context, PagerReports reports)
    {
        (_context, _reports) = (context, reports);
        (_pins, _status) = Open("self");
        // The first batch then allocates nothing.
        ConcernsMoves(MonotonicClock.NowNs);
    }

    public bool CanExamine => !_reports.Defers;

    public bool ConcernsMoves(long nowNs)
    {
        if (!_pins.MayMatter)
            return false;
        if (!CanExamine)
            return true;
        TryReplaceThread();
        return _pins.BeginBatch(Io, nowNs);
    }

    public bool MayWrite(bool moves, long nowNs)
    {
        string? cause;
        do cause = _pins.Find(Io, moves, nowNs);
        while (cause is null && TryReplaceThread());
        if (cause is null)
            return false;
        if (_context.IoCauses.TryAdd(cause, true))
            _context.Log(
                $"rum: {(moves == _context.Moves ? "" : "where mprotect has changed its protection, ")}{cause}. If the "
                    + "program pins the buffers of such I/O (rum_pin, or PinAsync in .NET), set RUM_DMA=pinned"
            );
        return true;
    }

    public void Dispose()
    {
        _pins.Dispose();
        PagerNative.Close(_status);
    }

    /// <summary>What the process uses now.</summary>
    internal static DeviceUse MeasureUse()
    {
        int status = ProcFile.Open("/proc/self/status");
        using var pins = new PinCheck("self", status, canMove: false);
        DeviceUse use = pins.MeasureUse(0);
        PagerNative.Close(status);
        return use;
    }

    // The library's own threads have other descriptors, and this file in place of a standard input (Native/host.c).
    private static bool IsProgramThread(string folder)
    {
        try
        {
            return Directory.EnumerateFileSystemEntries($"{folder}/fd").Any()
                && new FileInfo($"{folder}/fd/0").LinkTarget?.StartsWith("/memfd:rum-nothing", StringComparison.Ordinal)
                    != true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private (PinCheck, int) Open(string id)
    {
        int status = ProcFile.Open($"/proc/{id}/status");
        return (new(id, status, _context.Moves) { Own = _context.OwnDevices }, status);
    }

    // A thread that has ended shows no descriptors, so another of the program's stands in for it.
    private bool TryReplaceThread()
    {
        if (_status < 0 || ProcFile.NumberAfter(ProcFile.Read(_status, stackalloc byte[512]), "\nFDSize:\t"u8) > 0)
            return false;
        if (Directory.EnumerateDirectories("/proc/self/task").FirstOrDefault(IsProgramThread) is not { } thread)
            return false;
        Dispose();
        (_pins, _status) = Open(thread["/proc/".Length..]);
        _pins.BeginBatch(Io, MonotonicClock.NowNs);
        return true;
    }
}
