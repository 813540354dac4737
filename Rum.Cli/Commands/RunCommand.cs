using System.CommandLine;
using System.Globalization;
using Rum.Cli.Output;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Command = System.CommandLine.Command;

namespace Rum.Cli.Commands;

/// <summary><c>rum run</c>: any program on remote memory, by librum-preload.so (preload/).</summary>
internal static class RunCommand
{
    private const string Library = "librum-preload.so";

    public static Command Build()
    {
        var cache = new Option<string?>("--cache")
        {
            Description = "Size of the local cache (default: RUM_CACHE, else 64M)",
            HelpName = "size",
        };
        var atLeast = new Option<string?>("--at-least")
        {
            Description = "Make allocations of at least this size remote (default: 128K)",
            HelpName = "size",
        };
        var all = new Option<bool>("--all") { Description = "Make all allocations remote, including small ones" };
        var maps = new Option<bool>("--mmap")
        {
            Description = "Also make anonymous private mappings remote, for programs with their own allocator",
        };
        var copies = new Option<int?>("--copies")
        {
            Description = "Copies of each page, 1 to 5 (default: the cluster's)",
            HelpName = "n",
        };
        var cluster = new ClusterOptions();
        var stats = new Option<bool>("--stats") { Description = "Print statistics to stderr on exit" };
        var require = new Option<bool>("--require")
        {
            Description = "Fail if no silo answers, instead of falling back to local memory",
        };
        var alone = new Option<bool>("--no-children") { Description = "Give child programs local memory" };
        var program = new Argument<string[]>("program")
        {
            Description = "The program and its arguments, after --",
            Arity = ArgumentArity.OneOrMore,
        };
        var command = new ExampleCommand(
            "run",
            "Run an unmodified program on remote memory",
            "rum run --cache 1G -- sqlite3 big.db",
            "rum run --at-least 1M --stats -- sort big.txt",
            "rum run --mmap -- python3 script.py"
        )
        {
            cache,
            atLeast,
            all,
            maps,
            copies,
            cluster.Machines,
            stats,
            require,
            alone,
            program,
        };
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
                    ["RUM_RUN_AT_LEAST"] = parsed.GetValue(all) ? "0" : Size(parsed, atLeast),
                    ["RUM_RUN_MMAP"] = Switch(parsed, maps),
                    ["RUM_COPIES"] = parsed.GetValue(copies)?.ToString(CultureInfo.InvariantCulture),
                    ["RUM_MACHINES"] = parsed.GetValue(cluster.Machines) is { } file ? Path.GetFullPath(file) : null,
                    ["RUM_RUN_STATS"] = Switch(parsed, stats),
                    ["RUM_RUN_REQUIRE"] = Switch(parsed, require),
                    ["RUM_RUN_CHILDREN"] = parsed.GetValue(alone) ? "off" : null,
                    ["LD_PRELOAD"] = Environment.GetEnvironmentVariable("LD_PRELOAD") is { Length: > 0 } others
                        ? $"{preload}:{others}"
                        : preload,
                };
                string[] words = parsed.GetValue(program)!;
                // Here, so that it is said once and not by each process that the program starts.
                if (await WhyNoneAsync(cluster, parsed, cancellation) is { } failure)
                {
                    if (parsed.GetValue(require))
                        throw failure;
                    Console.Error.WriteLine($"rum: {words[0]} falls back to local memory: {failure.Message}");
                    variables.Clear();
                }
                Become(words, variables);
            }
        );
        return command;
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
            await council.AskAsync<StatusAnswer>(new Describe());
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

    private static string? Switch(ParseResult parsed, Option<bool> option) => parsed.GetValue(option) ? "on" : null;

    // In bytes, which every reader of the variable understands.
    private static string? Size(ParseResult parsed, Option<string?> option)
    {
        if (parsed.GetValue(option) is not { } text)
            return null;
        return ByteSize.TryParse(text, out long bytes)
            ? bytes.ToString(CultureInfo.InvariantCulture)
            : throw new CommandFailedException(
                ExitCode.Usage,
                $"{option.Name}: '{text}' is invalid; expected {ByteSize.Expected}"
            );
    }
}
