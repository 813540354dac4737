using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Client;
using Rum.FastPath.Linux;

namespace Rum.Pager.Session;

/// <summary>
/// Measures what a program sends with its heartbeats. It reuses its histograms, because garbage piles up for a long
/// time in a process that allocates nothing else. The control thread.
/// </summary>
/// <param name="paging">The pager's counters. It adds its fault times to the array.</param>
/// <param name="files">The page client of files, once there is one.</param>
internal sealed class StatusMeter(SiloConnection silos, Func<long[], PagerStatistics> paging, Func<PageClient?> files)
{
    private readonly long _startedNs = MonotonicClock.NowNs;
    private readonly ProgramIdentity _identity = new(
        ProgramIdentity.Fit(Environment.MachineName),
        ProgramIdentity.Fit(ReadUser()),
        silos.Settings.Label
    );
    private readonly long[] _times = new long[TimeHistogram.Buckets];
    private readonly long[] _timesBefore = new long[TimeHistogram.Buckets];
    private (double P50Ns, double P99Ns) _latency;

    public ProgramStatus Measure()
    {
        Array.Clear(_times);
        PagerStatistics pager = paging(_times);
        for (int i = 0; i < _times.Length; i++)
            (_times[i], _timesBefore[i]) = (_times[i] - _timesBefore[i], _times[i]);
        if (_times.AsSpan().ContainsAnyExcept(0))
            _latency = (TimeHistogram.Quantile(_times, 0.5), TimeHistogram.Quantile(_times, 0.99));
        PageClient? ofFiles = files();
        var totals = new ProgramTotals(
            (MonotonicClock.NowNs - _startedNs) / 1_000_000,
            pager.Faults,
            pager.WaitedNs,
            pager.FaultsWithHalfMore,
            pager.FaultsWithTwice,
            (pager.PagesFetched + (ofFiles?.Counters.PagesRead ?? 0)) << Layout.PageShift,
            (pager.WriteBacks + (ofFiles?.Counters.PagesWritten ?? 0)) << Layout.PageShift
        );
        return new ProgramStatus(
            _identity,
            silos.Transports.Names,
            totals,
            pager.ResidentBytes,
            pager.CacheBytes,
            pager.FaultsWaiting,
            (long)_latency.P50Ns,
            (long)_latency.P99Ns
        );
    }

    // Not getpwuid: its modules may block, and keep descriptors that the program's threads do not share with this one.
    private static string ReadUser()
    {
        string id = $"{Descriptors.geteuid()}";
        try
        {
            foreach (string line in File.ReadLines("/etc/passwd"))
            {
                if (line.Split(':') is [var name, _, var number, ..] && number == id)
                    return name;
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // A container may have no such file.
        }
        return Environment.GetEnvironmentVariable("USER") is { Length: > 0 } user ? user : id;
    }
}
