using System.Diagnostics;
using System.Text.Json;
using Rum.Core.Configuration;
using Rum.Silo.Usage;

namespace Rum.Cli.Demo;

/// <summary>Kills a program, and prints what the silos report about its memory.</summary>
internal sealed class CrashDemo(DemoOptions options, string machines, string siloHttp)
{
    private const string Lease = "2s";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public async Task RunAsync(CancellationToken stop)
    {
        Console.WriteLine(
            $"\nNow a crash, with a lease of {Lease} (by default 10s). A paused program would get another hour."
        );
        using Process victim = Start("hold");
        try
        {
            await ExpectAsync(victim, "holding", stop);
            UsageReport held = await WaitAsync(static it => it.Memory.DataBytes > 0, "the program's memory", stop);
            Console.WriteLine($"Process {victim.Id} holds {MemoryOf(held)}. Killing it with SIGKILL.");
        }
        finally
        {
            victim.Kill();
        }
        var since = Stopwatch.StartNew();
        UsageReport usage = await WaitAsync(
            static it => it is { Programs: [], Memory.OtherBytes: 0 },
            "the expiry",
            stop
        );
        Console.WriteLine(
            $"After {since.Elapsed.TotalSeconds:0.0} s, it has expired. The silos hold {MemoryOf(usage)}."
        );
        using Process successor = Start("check");
        try
        {
            await ExpectAsync(successor, "intact", stop);
        }
        finally
        {
            successor.Kill();
        }
        Console.WriteLine("Its anonymous memory has returned, and a new process verified its named memory.\n");
    }

    private static string MemoryOf(UsageReport it) =>
        $"{ByteSize.Format(it.Memory.ProgramBytes)} of anonymous and {ByteSize.Format(it.Memory.DataBytes)} of named "
        + "memory";

    private static async Task ExpectAsync(Process program, string line, CancellationToken stop)
    {
        if (await program.StandardOutput.ReadLineAsync(stop) != line)
            throw new CommandFailedException(
                ExitCode.Failed,
                $"the program did not print '{line}'; see its error above"
            );
    }

    private Process Start(string mode)
    {
        ProcessStartInfo start = DemoProgram.Prepare(options, machines, mode);
        start.Environment["RUM_LEASE"] = Lease;
        start.RedirectStandardInput = true;
        return Process.Start(start)!;
    }

    private async Task<UsageReport> WaitAsync(Func<UsageReport, bool> condition, string what, CancellationToken stop)
    {
        using var http = new HttpClient { Timeout = Patience };
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < Patience; await Task.Delay(100, stop))
        {
            using HttpResponseMessage answer = await http.GetAsync($"{siloHttp}/rum/api/usage", stop);
            if (!answer.IsSuccessStatusCode)
                continue;
            string json = await answer.Content.ReadAsStringAsync(stop);
            if (JsonSerializer.Deserialize(json, UsageJson.Default.UsageReport) is { } usage && condition(usage))
                return usage;
        }
        throw new CommandFailedException(
            ExitCode.Failed,
            $"the silos did not report {what} within {Patience.TotalSeconds} s; see their output above"
        );
    }
}
