using System.Globalization;

namespace Rum.Bench;

/// <summary>
/// Samples the CPU time of a program's own threads in a cgroup. The kernel's totals would include the threads of
/// pagers, which are recognized by their names. It misses the last interval of each thread.
/// </summary>
internal sealed class ProgramClock : IDisposable
{
    private readonly PeriodicTimer _timer = new(TimeSpan.FromMilliseconds(100));
    private readonly Dictionary<string, long> _threadNs = [];
    private readonly Task _sampling;

    public ProgramClock(MemoryCgroup cgroup) => _sampling = SampleAsync(cgroup.ProcessesFile);

    /// <summary>Stops sampling, and returns the CPU seconds.</summary>
    public double Stop()
    {
        Dispose();
        _sampling.GetAwaiter().GetResult();
        return _threadNs.Values.Sum() / 1e9;
    }

    public void Dispose() => _timer.Dispose();

    private static bool IsPager(string task) =>
        File.ReadAllText($"{task}/comm") is var name
        && (name.StartsWith("rum-", StringComparison.Ordinal) || name == "block-pager\n");

    private async Task SampleAsync(string processesFile)
    {
        while (await _timer.WaitForNextTickAsync())
            Array.ForEach(await File.ReadAllLinesAsync(processesFile), Sample);
    }

    private void Sample(string process)
    {
        try
        {
            if (IsPager($"/proc/{process}"))
                return;
            foreach (string thread in Directory.GetDirectories($"/proc/{process}/task"))
            {
                if (!IsPager(thread))
                    _threadNs[thread] = long.Parse(
                        File.ReadAllText($"{thread}/schedstat").Split(' ')[0],
                        CultureInfo.InvariantCulture
                    );
            }
        }
        catch (IOException)
        {
            // It has exited since it was listed.
        }
    }
}
