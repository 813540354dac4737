using Rum.Core;

namespace Rum.Mount;

/// <summary>
/// Keeps a mount's <c>current</c> at the newest version of a name. It outlasts outages and revocations, and begins a
/// new session if the silos have ended the last.
/// </summary>
internal sealed class NameFollower(string name, FollowedName versions, Func<FileSession> connect) : IDisposable
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private readonly string _title = $"'{UserText.Printable(name)}'";
    private readonly CancellationTokenSource _stop = new();
    private FileSession? _session;
    private Thread? _thread;

    /// <summary>Opens the current version, if there is one, and throws what prevents that.</summary>
    public void Start()
    {
        _session = connect();
        if (!Open())
            MountLog.Warn(
                FileTree.Exists(name)
                    ? $"{_title} is a directory, which is mounted without --follow; it has no published version yet"
                    : $"{_title} has no version yet, or is not granted to this tenant; 'current' appears with the first"
            );
        (_thread = new Thread(Follow) { IsBackground = true, Name = "rum-follower" }).Start();
    }

    public void Dispose()
    {
        _stop.Cancel();
        _thread?.Join();
        _session?.Dispose();
        _stop.Dispose();
    }

    private void Follow()
    {
        // Its lost pages make it differ from every state that a name without a version can have.
        var unknown = new RumSegmentState { IsLost = true };
        for (RumSegmentState known = unknown; !_stop.IsCancellationRequested; )
        {
            try
            {
                _session ??= connect();
                if (FileSession.Watch(name, known, _stop.Token) is { } now)
                    Take(known = now);
            }
            catch (RumException failure)
            {
                MountLog.Warn($"cannot follow {_title}: {failure.Message}");
                if (failure.Error is RumError.Forbidden or RumError.SessionExpired)
                    versions.Switch(null);
                if (failure.Error == RumError.SessionExpired && Interlocked.Exchange(ref _session, null) is { } ended)
                    FileError.Try(ended.Dispose);
                known = unknown;
                _stop.Token.WaitHandle.WaitOne(s_pause);
            }
        }
    }

    private void Take(RumSegmentState now)
    {
        if (!now.Exists)
            versions.Switch(null);
        else if (now.IsLost)
            MountLog.Warn($"the newest version of {_title} has lost pages; see 'rum status', or publish it again");
        else if (now.Version != versions.Current)
            Open();
    }

    private bool Open()
    {
        try
        {
            FileTree next = FileTree.OpenVersion(name)
                ?? throw new RumException(
                    RumError.InvalidArgument,
                    $"{_title} is an ordinary segment, not a published version."
                );
            // The notice may have been of the version before.
            if (next.Version == versions.Current)
                next.Dispose();
            else
                versions.Switch(next);
            return true;
        }
        catch (SegmentNotFoundException)
        {
            return false;
        }
    }
}
