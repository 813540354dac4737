using System.Globalization;
using System.Reflection;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Session;

namespace Rum.Native;

/// <summary>
/// The one runtime of librum.so in this process, shared by counting: the first user starts it, the last one ends it.
/// All members may be called from any thread; <see cref="Acquire"/> and <see cref="Release"/> block.
/// </summary>
internal sealed class NativeSession
{
    // A lost session is noticed by the next call at once; this is for programs that only wait.
    private const int WatchMs = 250;

    private static readonly Lock Gate = new();
    private static volatile NativeSession? s_current;

    private readonly RumClientOptions _options;
    private readonly CancellationTokenSource _lost = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Timer _watch;
    private int _users = 1;

    private NativeSession(RumClientOptions options)
    {
        _options = options;
        Waiters = new WaitThreads(options.WaitThreads);
        _watch = new Timer(static state => ((NativeSession)state!).Watch(), this, WatchMs, WatchMs);
    }

    /// <summary>Whether this process has a session.</summary>
    internal static bool Exists => s_current is not null;

    /// <summary>Completes when its last user has released it.</summary>
    internal Task Ended => _ended.Task;

    /// <summary>Where blocking calls of asynchronous methods run.</summary>
    internal WaitThreads Waiters { get; }

    /// <summary>Cancelled when the silos ended the session.</summary>
    internal CancellationToken Lost => _lost.Token;

    /// <summary>
    /// Shares the session that is there, or starts one. RumConfigurationException when there is one with other
    /// settings.
    /// </summary>
    internal static NativeSession Acquire(RumClientOptions options)
    {
        string[] problems = [.. options.Problems()];
        if (problems.Length > 0)
            throw RumErrors.Create(RumError.BadConfiguration, string.Join(" ", problems));
        lock (Gate)
        {
            if (s_current is { } current)
            {
                if (current._options != options)
                {
                    throw RumErrors.Create(
                        RumError.BadConfiguration,
                        $"This process has a RUM session with other settings ({current._options}); "
                            + $"use the same, or dispose it first."
                    );
                }

                if (current.Lost.IsCancellationRequested)
                    throw new SessionExpiredException(
                        RumError.SessionExpired,
                        "This process's RUM session has expired and is still in use. Dispose the clients of "
                            + "RumClient.ConnectAsync, and call RumMemory.End after RumMemory.Init."
                    );
                current._users++;
                return current;
            }

            Connect(options);
            // A copy: whoever made the options may change them.
            return s_current = new NativeSession(options with { });
        }
    }

    /// <summary>
    /// One user less. The last one ends the session: named segments are flushed and closed, anonymous memory is freed.
    /// </summary>
    internal void Release()
    {
        lock (Gate)
        {
            if (--_users > 0)
                return;
            s_current = null;
            _watch.Dispose();
            int code = LibRum.rum_end();
            Cohosting.EndPlainLoads();
            _ended.SetResult();
            if (code is not (0 or (int)RumError.SessionExpired or (int)RumError.NotInitialized))
                RumErrors.ThrowOnFailure(code);
        }
    }

    private static void Connect(RumClientOptions options)
    {
        Configure("RUM_CACHE", options.CacheBytes?.ToString(CultureInfo.InvariantCulture));
        Configure(
            "RUM_TRANSPORT",
            options.Transport switch
            {
                null => null,
                RumTransport.SharedMemory => "shm",
                RumTransport.Udp => "udp",
                RumTransport.Dpdk => "dpdk",
                _ => "auto",
            }
        );
        Configure("RUM_DPDK", options.Dpdk);
        Configure(
            "RUM_PAGER",
            options.Paging switch
            {
                null => null,
                RumPaging.Move => "move",
                RumPaging.Copy => "copy",
                _ => "auto",
            }
        );
        Configure(
            "RUM_FAULT",
            options.Faults switch
            {
                null => null,
                RumFaults.Inline => "inline",
                _ => "handler",
            }
        );
        Configure("RUM_FAULT_TIMEOUT", Seconds(options.FaultTimeout));
        Configure("RUM_LEASE", Seconds(options.Lease));
        Configure(
            "RUM_RELAY",
            options.Relay switch
            {
                null => null,
                true => "on",
                false => "off",
            }
        );
        // The library does not see variables that were set from .NET, as a test silo's are.
        Configure("RUM_MACHINES", Environment.GetEnvironmentVariable("RUM_MACHINES"));
        Configure("RUM_KEY_FILE", options.KeyFile ?? Environment.GetEnvironmentVariable("RUM_KEY_FILE"));
        Configure("RUM_OTLP", options.Collector);
        Configure("RUM_LABEL", options.Label);
        Configure("program", Assembly.GetEntryAssembly()?.GetName().Name);
        using var machines = new MachinesPath(options);
        RumErrors.ThrowOnFailure(LibRum.rum_init(machines.Path));
    }

    private static void Configure(string name, string? value) =>
        RumErrors.ThrowOnFailure(LibRum.rum_client_configure(name, value));

    /// <summary>0 stands for "for ever" in the environment.</summary>
    private static string? Seconds(TimeSpan? time) =>
        time is not { } t ? null
        : t == Timeout.InfiniteTimeSpan ? "0"
        : TimeSpanText.Format(t);

    private void Watch()
    {
        if (LibRum.rum_client_state() is (int)RumError.None or (int)RumError.NotInitialized)
            return;
        _watch.Change(Timeout.Infinite, Timeout.Infinite);
        _lost.Cancel();
    }
}
