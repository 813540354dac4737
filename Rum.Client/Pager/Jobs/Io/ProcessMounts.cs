using Rum.FastPath.Linux;
using Rum.Pager.Linux;

namespace Rum.Pager.Jobs;

/// <summary>Keeps the <see cref="MountTable"/> of a process up to date.</summary>
internal sealed unsafe class ProcessMounts(string processId, bool canMove) : IDisposable
{
    // The kernel reports each new mount, but not that the process has entered another namespace.
    private const long ReadAgainNs = 10_000_000_000;

    private static readonly bool FusePins = Environment.OSVersion.Version >= new Version(6, 10);

    private int _file = -1;
    private long _readNs;

    internal MountTable Table { get; } = new(canMove && FusePins);

    internal void Refresh(long nowNs)
    {
        pollfd change = new() { fd = _file };
        if (nowNs < _readNs && Polling.poll(&change, 1, 0) == 0)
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
