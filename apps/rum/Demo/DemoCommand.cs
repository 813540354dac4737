using System.CommandLine;
using Rum.Cli.Commands;
using Rum.Cli.Output;
using Rum.FastPath.Keys;
using Command = System.CommandLine.Command;

namespace Rum.Cli.Demo;

/// <summary><c>rum demo</c>.</summary>
internal static class DemoCommand
{
    public static Command Build()
    {
        var mib = new Option<int?>("--mib")
        {
            Description = "Memory that the program uses, in MiB (default: DEMO_MIB, else 512)",
            HelpName = "n",
        };
        var cache = new Option<int?>("--cache-mib")
        {
            Description = "Size of its local cache, in MiB (default: DEMO_CACHE_MIB, else 64)",
            HelpName = "n",
        };
        var copies = new Option<int?>("--copies")
        {
            Description = "Copies of each page, 1 to 3 (default: DEMO_COPIES, else 1)",
            HelpName = "n",
        };
        var transport = new Option<string>("--transport")
        {
            Description = "auto, shm or udp",
            DefaultValueFactory = _ => "auto",
            HelpName = "name",
        };
        var plane = new Option<string?>("--plane")
        {
            Description = "static or orleans (default: PLANE, else orleans where that is built in)",
            HelpName = "name",
        };
        var output = new Option<string>("--out")
        {
            Description = "Directory for summary.json and faults.svg",
            DefaultValueFactory = _ => "artifacts/demo",
            HelpName = "directory",
        };
        var program = new Option<string?>("--program")
        {
            Description = "The program to run (default: the one that came with rum)",
            HelpName = "file",
        };
        var command = new ExampleCommand(
            "demo",
            "Start three local silos and run a program that uses more memory than its cache holds",
            "rum demo",
            "rum demo --copies 2",
            "rum demo --mib 2048 --cache-mib 128 --transport udp"
        )
        {
            mib,
            cache,
            copies,
            transport,
            plane,
            output,
            program,
        };
        transport.AcceptOnlyFromAmong("auto", "shm", "udp");
        command.SetAction(
            async (parsed, _) =>
            {
                // The silos that it starts have a key of their own.
                Environment.SetEnvironmentVariable(ProcessKeys.Variable, null);
                var options = new DemoOptions(
                    Number(parsed, mib, "DEMO_MIB", 512, 1 << 20, "a number of MiB"),
                    Number(parsed, cache, "DEMO_CACHE_MIB", 64, 1 << 20, "a number of MiB"),
                    Number(parsed, copies, "DEMO_COPIES", 1, DemoRun.SiloCount, "a number of copies"),
                    parsed.GetValue(transport)!,
                    PlaneName(parsed.GetValue(plane)),
                    parsed.GetValue(output)!,
                    parsed.GetValue(program) ?? ProgramOf(AppContext.BaseDirectory)
                );
                if (!File.Exists(options.Program))
                    throw new CommandFailedException(
                        ExitCode.Failed,
                        $"the demo program {options.Program} is missing; build it with make, or use --program"
                    );
                CheckOutput(options.OutputDirectory);
                using var stop = new StopSignals();
                return await new DemoRun(options).RunAsync(stop.Token);
            }
        );
        return command;
    }

    /// <summary>
    /// The program that came with the rum of a directory: as it was built, or as make install calls it among the
    /// programs of others.
    /// </summary>
    internal static string ProgramOf(string directory)
    {
        string programs = Path.GetFullPath(Path.Combine(directory, "..", "..", "bin"));
        string installed = Path.Combine(programs, "rum-demo");
        return File.Exists(installed) ? installed : Path.Combine(programs, "demo");
    }

    // Before the work, not after it.
    private static void CheckOutput(string directory)
    {
        try
        {
            Directory.CreateDirectory(directory);
            File.Create(Path.Combine(directory, $".{Environment.ProcessId}"), 1, FileOptions.DeleteOnClose).Dispose();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandFailedException(
                ExitCode.Failed,
                $"cannot write the results to {directory}: {e.Message} Choose another directory with --out"
            );
        }
    }

    private static string PlaneName(string? said)
    {
        string? text = said ?? Environment.GetEnvironmentVariable("PLANE");
        if (string.IsNullOrEmpty(text))
            return "orleans";
        if (text is "static" or "orleans")
            return text;
        throw new CommandFailedException(ExitCode.Usage, $"plane: '{text}' is invalid; expected static or orleans");
    }

    private static int Number(
        ParseResult parsed,
        Option<int?> option,
        string variable,
        int otherwise,
        int max,
        string what
    )
    {
        int? said = parsed.GetValue(option);
        string? text = said?.ToString() ?? Environment.GetEnvironmentVariable(variable);
        if (string.IsNullOrEmpty(text))
            return otherwise;
        if (int.TryParse(text, out int number) && number >= 1 && number <= max)
            return number;
        throw new CommandFailedException(
            ExitCode.Usage,
            $"{(said is null ? variable : option.Name)}: '{text}' is invalid; expected {what} from 1 to {max}"
        );
    }
}

/// <summary>What <c>rum demo</c> was asked for.</summary>
internal sealed record DemoOptions(
    int Mib,
    int CacheMib,
    int Copies,
    string Transport,
    string Plane,
    string OutputDirectory,
    string Program
);
