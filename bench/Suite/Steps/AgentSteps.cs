using System.Diagnostics;
using System.Text.Json;
using Rum.FastPath.Drivers.Dpdk;
using Rum.FastPath.Linux;
using static Rum.Bench.PagePrograms;
using static Rum.Bench.StepTools;

namespace Rum.Bench;

/// <summary>
/// Programs that share a port through <c>rum agent</c>, with keys, over packet sockets at the ends of a wire. The agent
/// has CPU 2 if there is one, and otherwise shares the programs' CPU.
/// </summary>
internal static class AgentSteps
{
    private const string Silo = "silo.sealed.packet",
        OwnPort = "agent.scan.own",
        Scan = "agent.scan",
        CpuPerPage = "agent.cpu";
    private const int Programs = 8,
        AgentCpu = 2;

    public static IEnumerable<BenchStep> All() =>
        new[] { Scans(), Fairness("scan", 100_000), Fairness("read", 10_000) }.Select(static step =>
            step with
            {
                RatioOfRates = true,
                Missing = static () =>
                    HostCheck.Library() is { State: not CheckState.Good } library ? library.Found : BenchWire.Missing(),
            }
        );

    /// <summary>One after the other: two packet sockets on one interface receive each other's pages.</summary>
    private static BenchStep Scans() => new([OwnPort, Scan, CpuPerPage], SplitOnly, 1, (context, layout) =>
        {
            const int Pages = 200_000;
            BenchServer silo = context.Server(Silo, layout);
            BenchProgram program = FaultProgram(
                context,
                layout,
                "scan",
                Packet,
                1,
                Handler,
                Pages,
                (silo, Text(silo.ProcessId))
            );
            Sample own = Together(context, [With(program, ("RUM_DPDK_FALLBACK", "off"))], null, out _)[0];
            using BenchLoad agent = StartAgent(context, layout, silo, out string socket);
            program = FaultProgram(
                context,
                layout,
                "scan",
                Packet,
                1,
                Handler,
                Pages,
                (silo, $"{silo.ProcessId},{agent.ProcessId}")
            );
            Sample shared = Together(context, [Through(socket, program)], agent, out TimeSpan used)[0];
            double us = used.TotalMicroseconds / Pages;
            return new Dictionary<string, Sample>
            {
                [OwnPort] = own,
                [Scan] = shared,
                [CpuPerPage] = shared with { P50Us = us, P99Us = 0, OpsPerSecond = 1e6 / us },
            };
        }) { Of = static name => name == Scan ? OwnPort : null };

    /// <summary>The slowest and the fastest of eight programs that begin together. Each verifies its pages.</summary>
    private static BenchStep Fairness(string pattern, int operations)
    {
        string fastest = $"agent.fair.{pattern}.fastest",
            slowest = $"agent.fair.{pattern}.slowest";
        return new BenchStep([fastest, slowest], SplitOnly, 1, (context, layout) =>
        {
            BenchServer silo = context.Server(Silo, layout);
            using BenchLoad agent = StartAgent(context, layout, silo, out string socket);
            BenchProgram program = FaultProgram(
                context,
                layout,
                pattern,
                Packet,
                1,
                Handler,
                operations,
                (silo, Text(silo.ProcessId))
            );
            Sample[] each =
            [
                .. Together(context, [.. Enumerable.Repeat(Through(socket, program), Programs)], agent, out _)
                    .OrderBy(static sample => sample.OpsPerSecond),
            ];
            // To each of them the others are foreign.
            return new Dictionary<string, Sample>
            {
                [fastest] = each[^1] with { ForeignPct = 0 },
                [slowest] = each[0] with { ForeignPct = 0 },
            };
        }) { Of = name => name == slowest ? fastest : null };
    }

    private static BenchLoad StartAgent(BenchContext context, BenchLayout layout, BenchServer silo, out string socket)
    {
        socket = Path.Combine(context.NewDirectory(), "run", "agent.sock");
        int cpu = Scheduling.AllowedCpus().Contains(AgentCpu) ? AgentCpu : layout.ProgramCpu()!.Value;
        // Its first line says that it serves, and is on stderr.
        return BenchLoad.Start(
            "/bin/sh",
            [
                "-c",
                "exec \"$@\" 2>&1",
                "sh",
                .. context.At(Silo),
                context.Server("rum"),
                "agent",
                "--socket",
                socket,
                "--cpu",
                Text(cpu),
                "--dpdk",
                silo.DpdkOfClient,
            ]
        );
    }

    // Without the fallback, so that no figure is UDP's.
    private static BenchProgram Through(string socket, BenchProgram program) =>
        With(program, ("RUM_TRANSPORT", "auto"), ("RUM_DPDK", ""), ("RUM_AGENT", socket), ("RUM_DPDK_FALLBACK", "off"));

    private static BenchProgram With(BenchProgram program, params (string, string)[] variables) =>
        program with
        {
            Environment = [.. program.Environment, .. variables],
        };

    /// <summary>
    /// Runs two laps of all programs at once, the first as a warm-up. <paramref name="agentUsed"/> is the agent's CPU
    /// time during the second.
    /// </summary>
    private static Sample[] Together(
        BenchContext context,
        BenchProgram[] programs,
        BenchLoad? agent,
        out TimeSpan agentUsed
    )
    {
        var running = new List<(Process Process, OrphanReaper Reaper)>();
        try
        {
            foreach (BenchProgram program in programs)
            {
                Process process = context.Begin(program with { Command = [.. program.Command, "--laps"] });
                running.Add((process, OrphanReaper.Of(process)));
            }
            Process[] all = [.. running.Select(static one => one.Process)];
            _ = Lap(all);
            TimeSpan before = CpuTimeOf(agent);
            Sample[] samples = Lap(all);
            agentUsed = CpuTimeOf(agent) - before;
            return samples;
        }
        finally
        {
            foreach ((Process process, OrphanReaper reaper) in running)
            {
                process.StandardInput.Close();
                process.WaitForExit();
                context.Ended(process);
                reaper.Dispose();
                process.Dispose();
            }
        }
    }

    private static Sample[] Lap(Process[] programs)
    {
        foreach (Process program in programs)
            program.StandardInput.WriteLine();
        return [.. programs.Select(ResultOf)];
    }

    private static Sample ResultOf(Process program)
    {
        JsonElement printed = BenchContext.ParseLine(
            program.StandardOutput.ReadLine()
                ?? throw new BenchException($"a program exited early: {program.StandardError.ReadToEnd().Trim()}")
        );
        return printed.GetProperty("wrong").GetInt64() is > 0 and var wrong
            ? throw new BenchException($"a program read {wrong} wrong pages")
            : BenchContext.ToSample(printed);
    }

    private static TimeSpan CpuTimeOf(BenchLoad? agent)
    {
        if (agent is null)
            return TimeSpan.Zero;
        agent.CheckRuns();
        using Process process = Process.GetProcessById(agent.ProcessId);
        return process.TotalProcessorTime;
    }
}
