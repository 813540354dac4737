namespace Rum.Pager.Jobs;

/// <summary>
/// The pager's copy of a process's stderr. It is given up when the process has done so, because a reader of a pipe
/// waits for every copy to be closed. Any thread.
/// </summary>
internal sealed class ProcessStderr(int file, string processId, StderrThread thread) : IDisposable
{
    private readonly Lock _lock = new();
    private readonly string? _target = TargetOf("self", file);
    private int _file = file;
    private bool _differed;

    /// <summary>Writes a line, unless its reader has stalled. False: there is no stderr.</summary>
    internal bool TryWriteLine(string line)
    {
        lock (_lock)
        {
            if (_file >= 0)
                thread.WriteLine(_file, line);
            return _file >= 0;
        }
    }

    /// <summary>
    /// Called now and then. One difference is not enough: a process that was just killed has no files.
    /// </summary>
    internal void Follow()
    {
        bool differs = _file >= 0 && TargetOf(processId, 2) != _target;
        if (differs && _differed)
            Dispose();
        _differed = differs;
    }

    public void Dispose()
    {
        lock (_lock)
        {
            if (_file >= 0)
                thread.Close(_file);
            _file = -1;
        }
    }

    private static string? TargetOf(string process, int file)
    {
        try
        {
            return new FileInfo($"/proc/{process}/fd/{file}").LinkTarget;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
