using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager.Bypass;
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
    private readonly UseGate _calls = new();
    private volatile FileService? _service;
    private BypassRoutes? _bypass;

    /// <summary>Their page client; null while no directory was opened.</summary>
    public PageClient? Client => _service?.Client;

    private FileService Service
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

    /// <summary>For the time of a call of the program's: the session's end waits for it.</summary>
    public Use Enter()
    {
        if (!_calls.TryEnter())
            throw new CallException(RumError.NotInitialized, "RUM is no longer initialized: rum_end was called.");
        try
        {
            return new Use(Service, _calls);
        }
        catch
        {
            _calls.Exit();
            throw;
        }
    }

    public void ViewChanged() => _service?.ViewChanged();

    public void Revoke() => _service?.Revoke();

    public void Revoke(SegmentId segment) => _service?.Revoke(segment);

    /// <summary>Changes with each file that is flushed at exit.</summary>
    public long FlushProgress => _service?.FilesFlushed ?? 0;

    public void AddTo(ExitFlush exit)
    {
        if (_service is { } files && !session.IsEnded)
            exit.Add("the lengths of files", Workers.Of(apart: false).Post, files.Flush);
    }

    public void End()
    {
        _calls.Close();
        // A first call may be about to make one.
        if (_service is null)
            _calls.Drained.Wait();
        if (_service is { } files)
            Workers
                .Of(apart: false)
                .Run(() =>
                {
                    files.Dispose();
                    _bypass?.Dispose();
                });
    }

    private FileService Begin()
    {
        // DPDK's ports are the pager's.
        string transport = settings.Transport is "udp" or "shm" ? settings.Transport : "auto";
        // The pager reports a path that fails, for both.
        _bypass = BypassPorts.OpenAgent(
            settings,
            new BypassOptions
            {
                Mandatory = !settings.DpdkFallback,
                StartTimeout = settings.StartTimeout,
                RoutesAreStale = ViewChanged,
            }
        );
        try
        {
            return new FileService(
                session,
                new Transports(transport, settings.UdpPayload, _bypass),
                silos,
                settings,
                session.ViewIsStale,
                new ClusterNews(session, waits),
                _calls
            );
        }
        catch
        {
            _bypass?.Dispose();
            throw;
        }
    }

    /// <summary>What serves files, until this is disposed.</summary>
    public readonly ref struct Use(FileService service, UseGate calls)
    {
        public FileService Service => service;

        public void Dispose() => calls.Exit();
    }
}
