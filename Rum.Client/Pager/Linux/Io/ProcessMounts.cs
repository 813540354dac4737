using Rum.FastPath.Linux;

namespace Rum.Pager.Linux;

/// <summary>Keeps the <see cref="MountTable"/> of a process up to date.</summary>
internal sealed unsafe class ProcessMounts(string processId, bool canMove) : IDisposable
{
    // The kernel reports each new mount, but not that the process has entered another namespace.
    private const long ReadAgainNs = 10_000_000_000;

    private static readonly bool FusePins = Environment.OSVersion.Version >= new Version(6, 10);

    private int _file = -1;
    private long _readNs;

    internal MountTable Table { get; } = new(canMove && FusePins);

    /// <summary>Whether the table must be refreshed because of a new mount, or was never read.</summary>
    internal bool HasChanged()
    {
        pollfd change = new() { fd = _file };
        // The kernel reports a change only once.
        if (Polling.poll(&change, 1, 0) != 0)
            _readNs = 0;
        return _readNs == 0;
    }

    internal void Refresh(long nowNs)
    {
        if (nowNs < _readNs && !HasChanged())
            return;
        string path = $"/proc/{processId}/mountinfo";
        PagerNative.Close(_file);
        (_file, _readNs) = (ProcFile.Open(path), nowNs + ReadAgainNs);
        try
        {
            Table.Read(File.ReadLines(path));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The process or its main thread has exited. What was read last still holds.
        }
    }

    public void Dispose() => PagerNative.Close(_file);
}
