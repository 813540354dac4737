using System.CommandLine;
using System.Globalization;
using Rum.Cli.Output;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Command = System.CommandLine.Command;

namespace Rum.Cli.Commands;

/// <summary><c>rum run</c>: turns options into variables and asks the cluster. The library starts the job.</summary>
internal static class RunCommand
{
    private const string Library = "librum-preload.so",
        Loader = "/lib64/ld-linux-x86-64.so.2";

    public static Command Build()
    {
        var cache = new Option<string?>("--cache")
        {
            Description = "Fixed size of the local cache (default: RUM_CACHE, else the memory that is free)",
            HelpName = "size",
        };
        var memory = new Option<string?>("--memory")
        {
            Description = "Limit on the local anonymous memory of the whole job, where no cgroup sets one",
            HelpName = "size",
        };
        var stall = new Option<string?>("--max-stall")
        {
            Description = "Send cold memory away while the job waits less than this share of its time, such as 2%",
            HelpName = "percent",
        };
        var lease = new Option<string?>("--lease")
        {
            Description = "Keep the job's remote memory while it is suspended for up to this time, at most 24h",
            HelpName = "time",
        };
        var label = new Option<string?>("--label")
        {
            Description = "Shown with the job's name on the dashboard and in rum top",
            HelpName = "text",
        };
        var atLeast = new Option<string?>("--at-least")
        {
            Description = "With RUM_FAULT and no /dev/userfaultfd: the smallest remote block (default: 128K)",
            HelpName = "size",
        };
        var all = new Option<bool>("--all") { Description = "The same as --at-least 0" };
        var maps = new Option<bool>("--mmap")
        {
            Description = "With RUM_FAULT and no /dev/userfaultfd: also make the program's own mappings remote",
        };
        var copies = new Option<int?>("--copies")
        {
            Description = "Copies of each page, 1 to 5 (default: the cluster's)",
            HelpName = "n",
        };
        var cluster = new ClusterOptions();
        var stats = new Option<bool>("--stats")
        {
            Description = "Print the job's counters, its peak memory and the limits to ask for, when it ends",
        };
        var report = new Option<string?>("--report")
        {
            Description = "Write the same to this file as JSON",
            HelpName = "file",
        };
        var require = new Option<bool>("--require")
        {
            Description = "Fail if remote memory is unavailable, instead of falling back to local memory",
        };
        var alone = new Option<bool>("--no-children") { Description = "Give child programs local memory" };
        var ownHeaps = new Option<bool>("--no-heap-sizing")
        {
            Description = "Leave .NET, Java and Node.js their default heap limits, which follow local memory",
        };
        var shm = new Option<bool>("--shm") { Description = "Give the job a /dev/shm of its own, on the silos" };
        var program = new Argument<string[]>("program")
        {
            Description = "The program and its arguments, after --",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new ExampleCommand(
            "run",
            "Run an unmodified program on remote memory",
            "rum run -- python3 script.py",
            "rum run --memory 2G --stats -- sort -S 20G big.txt",
            "rum run --max-stall 2% -- redis-server",
            "rum run --require -- java -Xmx64g -jar job.jar"
        )
        {
            memory,
            cache,
            stall,
            lease,
            label,
            atLeast,
            all,
            maps,
            copies,
            cluster.Machines,
            stats,
            report,
            require,
            alone,
            ownHeaps,
            shm,
            program,
        };
        program.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: ['-', ..] option }, ..])
                result.AddError(UsageErrors.Unknown(command, option));
        });
        command.SetAction(
            async (parsed, cancellation) =>
            {
                if (parsed.GetValue(all) && parsed.GetValue(atLeast) is not null)
                    throw new CommandFailedException(ExitCode.Usage, "--all and --at-least cannot be combined");
                string preload = Path.Combine(AppContext.BaseDirectory, Library);
                if (!File.Exists(preload))
                    throw new CommandFailedException(ExitCode.Failed, $"{preload} is missing; build it with make");
                var variables = new Dictionary<string, string?>
                {
                    ["RUM_CACHE"] = Size(parsed, cache),
                    [JobMemory.Variable] = Size(parsed, memory, JobMemory.BytesMin),
                    [JobStall.Variable] = Checked(
                        parsed,
                        stall,
                        static it => JobStall.TryParse(it, out _),
                        JobStall.Expected
                    ),
                    ["RUM_LABEL"] = Checked(parsed, label, ProgramIdentity.IsValid, ProgramIdentity.ExpectedLabel),
                    ["RUM_LEASE"] = Checked(
                        parsed,
                        lease,
                        static it => TimeSpanText.TryParse(it, out _),
                        "a time of at most 24h, such as 90m"
                    ),
                    ["RUM_RUN_AT_LEAST"] = parsed.GetValue(all) ? "0" : Size(parsed, atLeast),
                    ["RUM_RUN_MMAP"] = Switch(parsed, maps),
                    ["RUM_COPIES"] = parsed.GetValue(copies)?.ToString(CultureInfo.InvariantCulture),
                    ["RUM_MACHINES"] = FullPath(parsed.GetValue(cluster.Machines), "RUM_MACHINES"),
                    ["RUM_KEY_FILE"] = FullPath(null, "RUM_KEY_FILE"),
                    ["RUM_RUN_STATS"] = Switch(parsed, stats),
                    ["RUM_RUN_REPORT"] = CreateReport(parsed.GetValue(report)),
                    ["RUM_RUN_REQUIRE"] = Switch(parsed, require),
                    ["RUM_RUN_SHM"] = Switch(parsed, shm),
                    ["RUM_RUN_WAIT"] = Environment.GetEnvironmentVariable("RUM_RUN_WAIT") ?? "on",
                    ["RUM_RUN_CHILDREN"] = parsed.GetValue(alone) ? "off" : null,
                    ["RUM_RUN_HEAP_SIZING"] = parsed.GetValue(ownHeaps) ? "off" : null,
                };
                string[] words = parsed.GetValue(program)!;
                // Here, so that it is said once and not by each process that the program starts.
                if (await WhyNoneAsync(cluster, parsed, cancellation) is { } failure)
                {
                    if (parsed.GetValue(require))
                        throw failure;
                    Console.Error.WriteLine($"rum: {words[0]} falls back to local memory: {failure.Message}");
                    if (failure.ExitCode == ExitCode.NoSilo && WaitsForCluster(variables))
                        Console.Error.WriteLine("rum: if local memory runs out, the job waits for the silos");
                    else
                        Become(words, []);
                }
                Become([Loader, preload, .. words], variables);
            }
        );
        return command;
    }

    // A job with a size of its own would wait although there is memory, so it does that only if asked to.
    private static bool WaitsForCluster(Dictionary<string, string?> variables)
    {
        bool Has(string name) => !string.IsNullOrEmpty(variables[name] ?? Environment.GetEnvironmentVariable(name));
        return Environment.GetEnvironmentVariable("RUM_RUN_WAIT") is { } wait
            ? wait == "warn" || wait.Equals("on", StringComparison.OrdinalIgnoreCase)
            : Has("RUM_MACHINES") && !Has("RUM_CACHE") && !Has(JobMemory.Variable);
    }

    private static async Task<CommandFailedException?> WhyNoneAsync(
        ClusterOptions cluster,
        ParseResult parsed,
        CancellationToken cancellation
    )
    {
        try
        {
            using CommandCouncil council = cluster.OpenCouncil(parsed, cancellation);
            // No view is that new, so the answer costs the same in a cluster of any size.
            await council.AskAsync<ViewAnswer>(new GetView(ulong.MaxValue));
            return null;
        }
        catch (CommandFailedException failure)
        {
            return failure;
        }
    }

    private static void Become(string[] words, Dictionary<string, string?> variables) =>
        throw new CommandFailedException(
            ExitCode.NotFound,
            $"cannot run {words[0]}: {ProcessImage.Replace(words, variables)}"
        );

    // The program may change its directory before the pager starts.
    private static string? FullPath(string? given, string variable) =>
        (given ?? Environment.GetEnvironmentVariable(variable)) is { Length: > 0 } file ? Path.GetFullPath(file) : null;

    // Now, so that the job does not run for hours before its report fails, and no earlier job's report remains.
    private static string? CreateReport(string? path)
    {
        if (path is null)
            return null;
        try
        {
            using FileStream file = File.Create(path);
            // The pager has other descriptors, so /dev/stdout would name another file there.
            return file.CanSeek
                ? File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? file.Name
                : throw new IOException($"'{path}' is not a regular file");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CommandFailedException(ExitCode.Usage, $"--report: {failure.Message}");
        }
    }

    private static string? Switch(ParseResult parsed, Option<bool> option) => parsed.GetValue(option) ? "on" : null;

    private static string? Checked(
        ParseResult parsed,
        Option<string?> option,
        Func<string, bool> isValid,
        string expected
    ) =>
        parsed.GetValue(option) is var text && (text is null || isValid(text))
            ? text
            : throw new CommandFailedException(
                ExitCode.Usage,
                $"{option.Name}: '{text}' is invalid; expected {expected}"
            );

    // In bytes, which every reader of the variable understands.
    private static string? Size(ParseResult parsed, Option<string?> option, long least = 0)
    {
        if (parsed.GetValue(option) is not { } text)
            return null;
        bool isSize = ByteSize.TryParse(text, out long bytes);
        string expected = isSize ? $"at least {ByteSize.Format(least)}" : ByteSize.Expected;
        return isSize && bytes >= least
            ? bytes.ToString(CultureInfo.InvariantCulture)
            : throw new CommandFailedException(
                ExitCode.Usage,
                $"{option.Name}: '{text}' is invalid; expected {expected}"
            );
    }
}
