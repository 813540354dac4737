using System.Globalization;
using System.Text.Json;

namespace Rum.Bench;

/// <summary>What one run of a workload did.</summary>
/// <param name="Elapsed">Its elapsed time, as one operation.</param>
/// <param name="CpuSeconds">The CPU time of its processes.</param>
/// <param name="PeakBytes">The peak resident memory of its largest process.</param>
/// <param name="Status">Its exit status as a shell reports it.</param>
/// <param name="Checksum">The checksum and length of its standard output.</param>
/// <param name="Errors">Its standard error.</param>
internal sealed record WorkloadRun(
    Sample Elapsed,
    double CpuSeconds,
    long PeakBytes,
    int Status,
    string Checksum,
    string Errors
)
{
    private const int SecondsMax = 600;

    // Only the program enters the cgroup. Its output goes to a pipe, because a file would be charged to the cgroup.
    private const string Script = """
        seconds=$1; shift
        {
            timeout -s KILL "$seconds" sh -c '[ -z "$0" ] || echo $$ > "$0" && exec "$@"' "$@" 2> errors
            echo $? > status
        } | cksum > checksum
        """;

    public double Seconds => Elapsed.P50Us / 1e6;

    /// <summary>Runs a prepared workload through a launcher such as <c>rum run</c>, and in a cgroup if given.</summary>
    public static WorkloadRun Of(
        BenchContext context,
        Workload workload,
        string directory,
        string[] launcher,
        MemoryCgroup? cgroup = null
    )
    {
        JsonElement timed = context.RunProgram(
            context.Program("timed"),
            [
                .. (string[])["--peers", context.ServerProcessIds, "--", "env", "-C", directory],
                .. (string[])["sh", "-c", Script, "sh", StepTools.Text(SecondsMax), cgroup?.ProcessesFile ?? ""],
                .. launcher,
                .. workload.Command,
            ],
            ("LC_ALL", "C")
        )[^1];
        string Read(string name) => File.ReadAllText(Path.Combine(directory, name)).Trim();
        return new(
            BenchContext.ToSample(timed),
            timed.GetProperty("cpu_us").GetDouble() / 1e6,
            timed.GetProperty("memory_kib").GetInt64() << 10,
            int.Parse(Read("status"), CultureInfo.InvariantCulture),
            Read("checksum"),
            Read("errors")
        );
    }

    /// <summary>Why it does not count, given a run on local memory; null if it does.</summary>
    public string? FailureAgainst(WorkloadRun reference) =>
        Status switch
        {
            0 when Checksum != reference.Checksum => "wrong output",
            0 when Errors.Contains("local memory", StringComparison.Ordinal) => "ran on local memory",
            0 => null,
            _ when Elapsed.P50Us >= SecondsMax * 1e6 => $"not finished in {SecondsMax} s",
            > 128 => $"killed by signal {Status - 128}",
            _ => $"exited with {Status}",
        };
}
