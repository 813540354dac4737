using System.CommandLine;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.Core;
using Rum.FastPath.Keys;
using Command = System.CommandLine.Command;

namespace Rum.Bench;

/// <summary><c>rum-bench</c>.</summary>
internal static partial class BenchCommands
{
    public static RootCommand Build()
    {
        var command = new RootCommand("Benchmark RUM, baselines and comparable systems in one run");
        var only = new Option<string[]>("--only")
        {
            Description =
                "Run only these benchmarks (a name, a prefix up to a dot, or a pattern with *) and their baselines",
            HelpName = "name,...",
            AllowMultipleArgumentsPerToken = true,
        };
        var layout = new Option<string[]>("--layout")
        {
            Description = "Run only in these layouts",
            AllowMultipleArgumentsPerToken = true,
        };
        layout.AcceptOnlyFromAmong("split", "one", "free", "network");
        var quick = new Option<bool>("--quick")
        {
            Description = "Run the most important benchmarks once, in under a minute",
        };
        var json = new Option<bool>("--json")
        {
            Description = "Print one JSON object per line instead of a table, and draw no charts",
        };
        var repeats = new Option<int?>("--repeats")
        {
            Description = "Runs of each benchmark; the median is reported (default 5; 1 with --quick)",
            HelpName = "n",
        };
        var output = new Option<string>("--out")
        {
            Description = "Directory of the benchmark programs that make built",
            HelpName = "directory",
            DefaultValueFactory = _ => DefaultOutDirectory(),
        };
        Option<string> charts = ChartsOption();
        var page = new Option<string?>("--page")
        {
            Description = "Measure the figures that this Markdown file names, and rewrite its tables",
            HelpName = "file",
        };
        var against = new Option<string?>("--against")
        {
            Description = "For beside-swap: also run the silo and client of the build in this directory, by turns",
            HelpName = "directory",
        };
        var variants = new Option<string[]>("--variants")
        {
            Description = $"For beside-swap: run only these of {string.Join(", ", Variants.All)}",
            HelpName = "name,...",
            AllowMultipleArgumentsPerToken = true,
        };
        foreach (
            Option option in (Option[])[only, layout, quick, json, repeats, output, charts, page, against, variants]
        )
            command.Options.Add(option);
        command.SetAction(parsed =>
        {
            // The silos that it starts have no keys, so its programs need none.
            Environment.SetEnvironmentVariable(ProcessKeys.Variable, null);
            if (parsed.GetValue(repeats) is < 1 or > 100)
                throw new CommandFailedException(
                    ExitCode.Usage,
                    $"--repeats {parsed.GetValue(repeats)}: must be from 1 to 100"
                );
            return new BenchCommand
            {
                OutDirectory = Path.GetFullPath(parsed.GetValue(output)!),
                Names = new BenchNames(parsed.GetValue(only) ?? []),
                Layouts = parsed.GetValue(layout) ?? [],
                Quick = parsed.GetValue(quick),
                Json = parsed.GetValue(json),
                Repeats = parsed.GetValue(repeats),
                ChartDirectory = parsed.GetValue(charts)!,
                PageFile = parsed.GetValue(page),
                OtherBuild = parsed.GetValue(against) is { } other
                    ? Path.GetFullPath(other, Environment.CurrentDirectory)
                    : null,
                VariantNames = parsed.GetValue(variants) ?? [],
            }.Run();
        });
        command.Subcommands.Add(BuildReport());
        command.Subcommands.Add(BuildSize());
        command.Subcommands.Add(BuildRoundTrip());
        command.Subcommands.Add(BuildDriver());
        command.Subcommands.Add(BuildClient());
        AddOrleans(command);
        ExamplesHelp.AddTo(command);
        return command;
    }

    private static Option<string> ChartsOption() =>
        new("--charts")
        {
            Description = "Directory for figures.jsonl and the SVG charts",
            HelpName = "directory",
            DefaultValueFactory = _ => "artifacts/bench",
        };

    private static Command BuildReport()
    {
        var command = new ExampleCommand(
            "report",
            "Print the table and draw the charts of earlier results",
            "rum-bench report monday.jsonl tuesday.jsonl --charts charts"
        );
        var files = new Argument<string[]>("file")
        {
            Description = "Files with the output of rum-bench --json",
            Arity = ArgumentArity.OneOrMore,
        };
        Option<string> charts = ChartsOption();
        var page = new Option<string?>("--page")
        {
            Description = "Also rewrite the tables and charts of this Markdown file that show these results",
            HelpName = "file",
        };
        command.Arguments.Add(files);
        command.Options.Add(charts);
        command.Options.Add(page);
        command.SetAction(parsed =>
            FigureReport.Run(parsed.GetValue(files)!, parsed.GetValue(charts)!, parsed.GetValue(page))
        );
        return command;
    }

    private static Command BuildSize()
    {
        var command = new ExampleCommand(
            "size",
            "Simulate the cost of large clusters: CPU time, state size, views and balance",
            "rum-bench size",
            "rum-bench size 10 100 --copies 3 --shards 16384"
        );
        var sizes = new Argument<int[]>("silos")
        {
            Description = "Cluster sizes, 2 to 10,000 (default: 10 100 1000 10000, which takes a minute or two)",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var copies = new Option<int>("--copies")
        {
            Description = "Copies of each page, 1 to 5",
            DefaultValueFactory = _ => 2,
        };
        var shards = new Option<int>("--shards")
        {
            Description = "Ring shards, 2 to 32,768",
            DefaultValueFactory = _ => Layout.DefaultShardCount,
        };
        command.Arguments.Add(sizes);
        command.Options.Add(copies);
        command.Options.Add(shards);
        command.SetAction(
            (parsed, _) =>
            {
                int[] asked = parsed.GetValue(sizes) is { Length: > 0 } given ? given : [10, 100, 1000, 10_000];
                int replicas = parsed.GetValue(copies),
                    ring = parsed.GetValue(shards);
                if (replicas is < 1 or > SiloSet.Max)
                    throw new CommandFailedException(
                        ExitCode.Usage,
                        $"--copies {replicas}: must be from 1 to {SiloSet.Max}"
                    );
                if (ring is < 2 or > 32_768)
                    throw new CommandFailedException(ExitCode.Usage, $"--shards {ring}: must be from 2 to 32,768");
                if (
                    asked.FirstOrDefault(silos => silos < Math.Max(2, replicas) || silos > 10_000)
                    is int wrong
                        and not 0
                )
                    throw new CommandFailedException(
                        ExitCode.Usage,
                        $"{wrong} silos: must be from 2 to 10,000, and at least the number of copies"
                    );
                return ClusterSize.RunAsync(asked, ring, (byte)replicas);
            }
        );
        return command;
    }

    private static Command BuildClient()
    {
        var command = new ExampleCommand(
            "client",
            "Benchmark the .NET client against a running silo",
            "rum-bench client --machines machines.csv"
        );
        var machines = new Option<string>("--machines")
        {
            Description = "File that lists the cluster's silos, one per line: ip[:port],mac",
            HelpName = "file",
            Required = true,
        };
        var mib = new Option<int>("--mib") { Description = "Remote memory, MiB", DefaultValueFactory = _ => 64 };
        var cache = new Option<int>("--cache-mib") { Description = "Local cache, MiB", DefaultValueFactory = _ => 8 };
        Option<string> peers = PeersOption();
        var dictionary = new Option<bool>("--dictionary") { Description = "Measure RumDictionary, with fixed sizes" };
        var array = new Option<bool>("--array") { Description = "Measure filling and scanning an array" };
        var chunks = new Option<bool>("--chunks") { Description = "Measure summing a RumArray" };
        foreach (Option option in new Option[] { machines, mib, cache, dictionary, array, chunks, peers })
            command.Options.Add(option);
        command.SetAction(
            (parsed, _) =>
                parsed.GetValue(dictionary)
                    ? DictionaryCalls.RunAsync(parsed.GetValue(machines)!, parsed.GetValue(peers)!)
                : parsed.GetValue(chunks)
                    ? RumArrayLoops.RunAsync(parsed.GetValue(machines)!, parsed.GetValue(mib), parsed.GetValue(cache))
                : parsed.GetValue(array)
                    ? Task.FromResult(
                        ArrayLoops.Run(parsed.GetValue(machines)!, parsed.GetValue(mib), parsed.GetValue(cache))
                    )
                : ClientCalls.RunAsync(
                    parsed.GetValue(machines)!,
                    parsed.GetValue(mib),
                    parsed.GetValue(cache),
                    parsed.GetValue(peers)!
                )
        );
        return command;
    }

    private static Option<string> PeersOption() =>
        new("--peers")
        {
            Description = "Process ids of the servers, whose CPU time does not count as interference",
            HelpName = "pid,...",
            DefaultValueFactory = _ => "",
        };

    private static Option<bool> LapsOption() =>
        new("--laps") { Description = "Measure once for each line on stdin, to alternate with other programs" };

    private static Command BuildRoundTrip()
    {
        var command = new ExampleCommand(
            "round-trip",
            "Benchmark one transport without the pager, against a running silo",
            "rum-bench round-trip --transport udp --depth 32"
        );
        ClusterOptions cluster = new ClusterOptions().AddTo(command);
        var transport = new Option<string>("--transport")
        {
            Description = "shm, udp or dpdk (with RUM_DPDK)",
            DefaultValueFactory = _ => "shm",
        };
        var depth = new Option<int>("--depth")
        {
            Description = "Reads in flight, 1 to 256",
            DefaultValueFactory = _ => 1,
        };
        var operations = new Option<int>("--ops")
        {
            Description = "Total number of reads",
            DefaultValueFactory = _ => 100_000,
        };
        var copies = new Option<int>("--copies")
        {
            Description = "Copies of each page, 1 to 5",
            DefaultValueFactory = _ => 1,
        };
        var write = new Option<bool>("--write") { Description = "Write pages instead of reading them" };
        var apart = new Option<bool>("--apart")
        {
            Description = "Write --copies unreplicated pages at once, each to a different silo",
        };
        Option<string> peers = PeersOption();
        Option<bool> laps = LapsOption();
        foreach (Option option in new Option[] { transport, depth, operations, copies, write, apart, peers, laps })
            command.Options.Add(option);
        command.SetAction(
            async (parsed, cancellation) =>
            {
                int outstanding = parsed.GetValue(depth),
                    reads = parsed.GetValue(operations);
                if (outstanding is < 1 or > 256)
                    throw new CommandFailedException(ExitCode.Usage, $"--depth {outstanding}: must be from 1 to 256");
                if (reads < 10)
                    throw new CommandFailedException(ExitCode.Usage, $"--ops {reads}: must be 10 or more");
                int replicas = parsed.GetValue(copies);
                if (replicas is < 1 or > SiloSet.Max)
                    throw new CommandFailedException(
                        ExitCode.Usage,
                        $"--copies {replicas}: must be from 1 to {SiloSet.Max}"
                    );
                using CommandCouncil council = cluster.OpenCouncil(parsed, cancellation);
                return await RoundTrip.RunAsync(
                    council,
                    parsed.GetValue(transport)!,
                    outstanding,
                    reads,
                    replicas,
                    parsed.GetValue(write),
                    parsed.GetValue(apart),
                    parsed.GetValue(peers)!,
                    parsed.GetValue(laps)
                );
            }
        );
        return command;
    }

    private static Command BuildDriver()
    {
        var command = new ExampleCommand(
            "driver",
            "Benchmark the DPDK driver alone, at both ends",
            "rum-bench driver --serve --dpdk \"--no-huge --vdev=net_vhost0,iface=/tmp/v.sock,queues=1\""
        );
        var dpdk = new Option<string>("--dpdk")
        {
            Description = "EAL arguments with one port, as for rum silo run",
            HelpName = "arguments",
            Required = true,
        };
        var serve = new Option<bool>("--serve") { Description = "Reply to each packet with a page, until killed" };
        var depth = new Option<int>("--depth")
        {
            Description = "Packets in flight, 1 to 32",
            DefaultValueFactory = _ => 1,
        };
        var operations = new Option<int>("--ops")
        {
            Description = "Total number of round trips",
            DefaultValueFactory = _ => 200_000,
        };
        Option<string> peers = PeersOption();
        Option<bool> laps = LapsOption();
        foreach (Option option in new Option[] { dpdk, serve, depth, operations, peers, laps })
            command.Options.Add(option);
        command.SetAction(parsed =>
        {
            if (parsed.GetValue(serve))
                return DriverRounds.Serve(parsed.GetValue(dpdk)!);
            int outstanding = parsed.GetValue(depth),
                rounds = parsed.GetValue(operations);
            if (outstanding is < 1 or > 32)
                throw new CommandFailedException(ExitCode.Usage, $"--depth {outstanding}: must be from 1 to 32");
            if (rounds < 10)
                throw new CommandFailedException(ExitCode.Usage, $"--ops {rounds}: must be 10 or more");
            return DriverRounds.Ask(
                parsed.GetValue(dpdk)!,
                outstanding,
                rounds,
                parsed.GetValue(peers)!,
                parsed.GetValue(laps)
            );
        });
        return command;
    }

    private static string DefaultOutDirectory()
    {
        // out/lib/rum-bench, or wherever make was run.
        string beside = Path.GetFullPath(Path.Combine(AppContext.BaseDirectory, "..", ".."));
        return File.Exists(Path.Combine(beside, "bin", "bench", "fault")) ? beside : "out";
    }
}
