using Rum.Core;
using Rum.Core.Configuration;
using Rum.Pager.Jobs;
using Rum.Pager.Linux;

namespace Rum.Pager.Session;

/// <summary>The process rum-pager: a session, and a <see cref="JobPager"/> on it.</summary>
internal static class JobRuntime
{
    /// <summary>
    /// Serves the processes that connect to a listening socket, until the last has exited. Throws
    /// <see cref="CallException"/> if it cannot begin.
    /// </summary>
    internal static void Serve(int listener)
    {
        ClientSettings settings = ClientSettings.Read(ClientOverrides.Read);
        long memoryBytes = ReadMemory();
        // Messages wait until there is a process whose stderr can take them.
        List<string> early = [];
        JobPager? pager = null;
        Host.Log = line =>
        {
            lock (early)
            {
                if (pager is null)
                    early.Add(line);
                else
                    pager.Reports.Say(line);
            }
        };
        SiloConnection silos = SiloConnection.Open(null, settings);
        try
        {
            silos.Session.Run();
            var statistics = new SessionStatistics(silos, () => pager!.Statistics, null, null);
            var options = new JobOptions
            {
                CacheBytes = string.IsNullOrEmpty(ClientOverrides.Read("RUM_CACHE")) ? 0 : settings.CacheBytes,
                MemoryBytes = memoryBytes,
                SharesCpu = settings.ShareCpu ?? !ProcessRights.IsFiltered(),
                Copies = settings.Copies,
                FaultTimeout = settings.FaultTimeout,
                PageTrace = silos.OpenPageTrace(),
                FaultSamples = silos.FaultSamples,
                Statistics = () => statistics.Describe(json: false),
                ShouldReport = silos.ShouldReport,
                Describe = trouble =>
                    $"page {trouble.Page} of {trouble.Segment.Segment} "
                    + $"({silos.Describe(trouble.Segment, trouble.Page)})",
            };
            using var started = new JobPager(listener, silos.Session, silos.Channel, options);
            lock (early)
                (pager = started).Reports.Postpone(early);
            silos.StartTelemetry(statistics);
            started.Run(() => silos.Session.IsRevoked);
        }
        finally
        {
            silos.StopTelemetry();
            silos.Dispose();
        }
    }

    private static long ReadMemory()
    {
        string? text = ClientOverrides.Read(JobMemory.Variable);
        if (string.IsNullOrEmpty(text))
            return 0;
        return ByteSize.TryParse(text, out long bytes) && bytes >= JobMemory.BytesMin
            ? bytes
            : throw new CallException(
                RumError.BadConfiguration,
                $"the environment variable {JobMemory.Variable} is '{text}'; "
                    + $"expected a size of at least {ByteSize.Format(JobMemory.BytesMin)}."
            );
    }
}
