namespace Rum.Bench;

/// <summary>A workload with its files, and a first run on local memory that fixes its peak and its output.</summary>
internal sealed class PreparedWorkload
{
    private readonly BenchContext _context;
    private readonly Workload _workload;
    private readonly string _directory;
    private readonly WorkloadRun _reference;

    /// <summary>Prepares and runs it. That also fills the page cache, outside of any limited cgroup.</summary>
    public PreparedWorkload(BenchContext context, Workload workload)
    {
        _context = context;
        _workload = workload;
        _directory = workload.Prepare(context);
        _reference = WorkloadRun.Of(context, workload, _directory);
        if (_reference.FailureAgainst(_reference) is { } failure)
            throw new BenchException($"{workload.Name} fails without RUM: {failure}: {_reference.Errors}");
    }

    /// <summary>Its peak resident memory without a limit.</summary>
    public long PeakBytes => _reference.PeakBytes;

    /// <summary>Runs it once. The sample is the elapsed time, or what <paramref name="measure"/> reads.</summary>
    public Sample Run(MemoryCgroup? cgroup = null, BenchServer? silo = null, Func<WorkloadRun, Sample>? measure = null)
    {
        WorkloadRun run = WorkloadRun.Of(_context, _workload, _directory, cgroup, silo);
        if (run.FailureAgainst(_reference) is not { } failure)
            return Sample.OfLaps([measure?.Invoke(run) ?? run.Elapsed]);
        if (cgroup?.OutOfMemoryKills > 0)
            failure = "killed: out of memory";
        if (run.Errors.Length > 0)
            Console.Error.WriteLine($"{_workload.Name}: {failure}: {run.Errors}");
        return new Sample { Failure = failure };
    }
}
