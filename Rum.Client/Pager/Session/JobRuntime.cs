using Rum.Core;
using Rum.Core.Configuration;
using Rum.Pager.Jobs;
using Rum.Pager.Linux;

namespace Rum.Pager.Session;

/// <summary>The process rum-pager: a session, and a <see cref="JobPager"/> on it.</summary>
internal static class JobRuntime
{
    // A process that may never need the silos waits no longer for them.
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1),
        CloseTimeout = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Serves the processes that connect to a listening socket, until the last has exited. Throws
    /// <see cref="CallException"/> if it cannot begin.
    /// </summary>
    internal static void Serve(int listener) => RunSession(listener)?.AwaitExit();

    private static JobSocket? RunSession(int listener)
    {
        ClientSettings settings = ClientSettings.Read(ClientOverrides.Read) with { ClientName = ReadJobName() };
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
        var options = new JobOptions
        {
            CacheBytes =
                settings.CacheIsAuto || string.IsNullOrEmpty(ClientOverrides.Read("RUM_CACHE"))
                    ? 0
                    : settings.CacheBytes,
            MemoryBytes = memoryBytes,
            MaxStall = ReadMaxStall(),
            SharesCpu = settings.ShareCpu ?? !ProcessRights.IsFiltered(),
            RequiresCapacity = IsOn("RUM_RUN_REQUIRE"),
            PrintsStatistics = IsOn("RUM_RUN_STATS"),
            ReportFile = ClientOverrides.Read("RUM_RUN_REPORT") is { Length: > 0 } file ? Path.GetFullPath(file) : null,
            Workers = new(settings.Workers, Environment.ProcessorCount),
            Copies = settings.Copies,
            FaultTimeout = settings.FaultTimeout,
            PageTrace = SiloConnection.OpenPageTrace(settings),
        };
        using var cluster = new JobCluster(settings, faultTimes => pager?.Measure(faultTimes) ?? new());
        bool warns = ClientOverrides.Read("RUM_RUN_WAIT") == "warn";
        // DPDK starts only once in a process, and its paths need their time.
        bool waits = (warns || IsOn("RUM_RUN_WAIT")) && settings is { OwnsPort: false, DpdkFallback: true };
        try
        {
            cluster.Connect(waits ? ConnectTimeout : settings.StartTimeout);
        }
        catch (CallException failure) when (waits && failure.Error == RumError.Unavailable)
        {
            // The pager connects when the job needs capacity.
            if (warns)
                Host.Log($"rum: the job has only local memory until the silos answer: {failure.Message}");
        }
        using var started = new JobPager(listener, cluster, options);
        lock (early)
            (pager = started).Reports.Postpone(early);
        // No collection follows for a long time, and what the start has left behind counts against the job's limit.
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        JobSocket? ending = started.Run();
        if (ending is not null && started.Statistics.WriteBacks == 0)
            new Thread(() => DismissSoon(ending)) { IsBackground = true }.Start();
        return ending;
    }

    // A job that fitted holds almost no capacity, so its exit does not wait for silos that are unresponsive.
    private static void DismissSoon(JobSocket ending)
    {
        Thread.Sleep(CloseTimeout);
        ending.Reply();
    }

    // The variable starts with the id of the job's first process.
    private static string ReadJobName()
    {
        string? first = ClientOverrides.Read("RUM_RUN_JOB")?.Split('-')[0];
        try
        {
            return $"{File.ReadAllText($"/proc/{first}/comm").TrimEnd()}:{first}";
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"rum-pager:{Environment.ProcessId}";
        }
    }

    private static bool IsOn(string variable) =>
        "on".Equals(ClientOverrides.Read(variable), StringComparison.OrdinalIgnoreCase);

    private static double? ReadMaxStall() =>
        ClientOverrides.Read(JobStall.Variable) is not { Length: > 0 } text ? null
        : JobStall.TryParse(text, out double share) ? share
        : throw new CallException(
            RumError.BadConfiguration,
            $"the environment variable {JobStall.Variable} is '{text}'; expected {JobStall.Expected}."
        );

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
