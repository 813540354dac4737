using Rum.FastPath.Client;
using Rum.Pager.Common;
using Rum.Pager.Files;

namespace Rum.Pager.Session;

/// <summary>The session's files on remote memory: begun when the first directory is opened.</summary>
internal sealed class SessionFiles(
    CouncilSession session,
    ClientSettings settings,
    PageClientOptions silos,
    WaitNews waits
)
{
    private readonly Lock _gate = new();
    private volatile FileService? _service;

    /// <summary>Their page client; null while no directory was opened.</summary>
    public PageClient? Client => _service?.Client;

    /// <summary>What serves files.</summary>
    public FileService Service
    {
        get
        {
            if (_service is { } known)
                return known;
            lock (_gate)
            {
                // The program's threads send and receive themselves, so the descriptors are among theirs.
                _service ??= Workers.Of(apart: false).Run(Begin);
                // Who ended the session before this line found nobody to tell.
                if (session.IsEnded)
                    _service.Revoke();
                return _service;
            }
        }
    }

    public void ViewChanged() => _service?.ViewChanged();

    public void Revoke() => _service?.Revoke();

    public void Flush(TimeSpan patience)
    {
        if (_service is not { } files)
            return;
        try
        {
            Workers.Of(apart: false).Run(files.Flush, patience);
        }
        catch (CallException)
        {
            // The next writer finds the lengths as after a crash.
        }
    }

    public void End()
    {
        FileService? files = _service;
        if (files is not null)
            Workers.Of(apart: false).Run(files.Dispose);
    }

    private FileService Begin()
    {
        // DPDK's ports are the pager's.
        string transport = settings.Transport is "udp" or "shm" ? settings.Transport : "auto";
        return new FileService(
            session,
            new Transports(transport, settings.UdpPayload),
            silos,
            settings,
            session.ViewIsStale,
            new ClusterNews(session, waits)
        );
    }
}
