using Rum.Core;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;
using Rum.Pager.Paging;

namespace Rum.Pager.Session;

// How a runtime is put together.
internal sealed partial class RumRuntime
{
    // What started it and ends it: all its threads and descriptors are as theirs.
    private readonly Workers? _workers = Workers.Current;

    /// <summary>
    /// Connects to the silos and makes everything ready. <paramref name="machines"/> null: RUM_MACHINES, else the local
    /// development silo. Throws <see cref="CallException"/>; nothing is left behind then.
    /// </summary>
    public static RumRuntime Start(string? machines)
    {
        ClientSettings settings = ClientSettings.Read(ClientOverrides.Read);
        // Where the program's threads bring pages themselves, they need the descriptors.
        return Workers.Of(apart: settings.Faults == FaultMode.Handler).Run(() => Start(machines, settings));
    }

    private static RumRuntime Start(string? machines, ClientSettings settings)
    {
        SparseAreas.Exposed = SparseAreas.CanLockMuch() && Userfaultfd.IsForUserModeOnly();
        SiloConnection silos = SiloConnection.Open(machines, settings);
        Pager.Paging.Pager? pager = null;
        RumRuntime? runtime = null;
        silos.ViewChanged = () => runtime?._files.ViewChanged();
        silos.Expired = () =>
        {
            // In this order: whom the heap has told so finds none of its memory any more.
            pager?.Revoke(RumError.SessionExpired);
            runtime?.Heap.Revoke(RumError.SessionExpired);
            runtime?._files.Revoke();
        };
        try
        {
            var options = new PagerOptions
            {
                CacheBytes = settings.CacheBytes,
                FollowsFreeMemory = settings.CacheIsAuto,
                Mode = Enum.Parse<PagerMode>(settings.Pager, ignoreCase: true),
                ChecksIo = !settings.PinsDma,
                OwnsPort = settings.OwnsPort,
                Faults = settings.Faults,
                FaultTimeout = settings.FaultTimeout,
                // Filters such as systemd's ~@resources end a process that changes its scheduling.
                FollowFaults = settings.ShareCpu ?? !ProcessRights.IsFiltered(),
                EvictionBatch = silos.Transports.GathersSends ? 16 : 1,
                // Each page by itself, then.
                WindowPages = settings.PageTrace.Length > 0 ? 0 : PageBlock.Pages,
                PageTrace = SiloConnection.OpenPageTrace(settings),
                FaultSamples = silos.FaultSamples,
                Trace = silos.Trace,
                Log = Host.Say,
                ShouldReport = silos.ShouldReport,
                Describe = silos.Describe,
                TitleOf = id => runtime?.Segments.TitleOf(id),
                EnginesMax = PagerCount.Choose(settings, Environment.ProcessorCount),
                EnginesAtStart = Math.Max(settings.Pagers, 1),
                Workers = PagerCount.Workers(settings, Environment.ProcessorCount),
                OpenChannel = silos.OpenChannel,
            };
            RumError error = Paging.Pager.Start(silos.Channel, options, out pager, out string why);
            if (error != RumError.None)
                throw new CallException(error, why);
            foreach (
                string line in Warnings(
                    pager!.UserModeOnly && settings.Faults == FaultMode.Handler,
                    pager.Moves,
                    settings
                )
            )
                Host.Say(line);
            silos.Session.Run(new StatusMeter(silos, pager.Measure, () => runtime?._files.Client).Measure);
            runtime = new RumRuntime(
                silos,
                pager!,
                new SessionFiles(silos.Session, settings, silos.ClientOptions, silos.Waits)
            );
            pager!.BlockAt = runtime.Heap.BlockAt;
            // Who ended the session before this line found no heap to tell.
            Interlocked.MemoryBarrier();
            if (silos.Session.IsEnded)
                runtime.Heap.Revoke(RumError.SessionExpired);
            silos.StartTelemetry(runtime.Statistics);
            return runtime;
        }
        catch
        {
            pager?.Dispose();
            silos.Dispose();
            throw;
        }
    }

    /// <summary>What the program should know of how its memory works here, a line each.</summary>
    internal static IEnumerable<string> Warnings(bool userModeOnly, bool moves, ClientSettings settings)
    {
        if (settings.Log < LogLevel.Warn)
            yield break;
        if (PagerCount.Warning(settings, Environment.ProcessorCount) is { } tooMany)
            yield return tooMany;
        if (userModeOnly)
        {
            yield return "rum: userfaultfd is permitted here for user mode only: loads and stores work, "
                + "but system calls (read, write, send) on remote memory that is not resident fail with EFAULT; "
                + "pin it first (rum_pin, or PinAsync in .NET), or permit /dev/userfaultfd "
                + "(setfacl -m u:$USER:rw /dev/userfaultfd)";
        }
        if (!moves)
        {
            yield return "rum: pages are copied, not moved (RUM_PAGER=copy, or a kernel that cannot move them "
                + "safely; see 'rum doctor'): slower, and "
                + (
                    settings.PinsDma
                        ? "direct I/O (O_DIRECT, io_uring, RDMA) on remote memory is only safe while it is pinned"
                        : "remote memory stays local while the program uses direct I/O (O_DIRECT, io_uring, RDMA)"
                );
        }
    }
}
