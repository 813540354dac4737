using System.CommandLine;
using Rum.FastPath.Linux;

namespace Rum.Cli.Output;

/// <summary>Carries out what was typed, and says on stderr what is wrong with it.</summary>
internal static class CommandLineRunner
{
    // The runtime starts these with the first task, timer and signal handler, and aborts if it cannot.
    private const int RuntimeThreads = 6;

    /// <summary>Returns the exit code. <paramref name="program"/> is what the root is called.</summary>
    public static async Task<int> RunAsync(string program, RootCommand root, string[] args)
    {
        StandardStreams.DiscardClosed();
        ResourceLimits.SurviveFileSizeLimit(true);
        // Explaining needs assemblies of its own, which cannot be loaded once the descriptors are used up.
        _ = ResourceLimits.Explain(new ArgumentOutOfRangeException());
        AppDomain.CurrentDomain.UnhandledException += (_, unhandled) =>
        {
            if (ResourceLimits.Explain((Exception)unhandled.ExceptionObject) is not { } limit)
                return;
            StandardStreams.WriteError($"{program}: {limit}");
            ResourceLimits.ExitNow(ExitCode.Failed);
        };
        ManPages.AddTo(root, program);
        ParseResult parsed = root.Parse(args);
        if (parsed.Errors.Count > 0)
        {
            foreach (string error in UsageErrors.Of(parsed))
                StandardStreams.WriteError($"{program}: {error}");
            StandardStreams.WriteError($"See: {PathOf(program, parsed.CommandResult.Command)} --help");
            return ExitCode.Usage;
        }
        try
        {
            CoreDumps.Forbid(program);
            ResourceLimits.RequireThreads(RuntimeThreads);
            // Each command that runs for long stops by itself on a signal; the library's own handling would kill it
            // after 2 s.
            return await parsed.InvokeAsync(
                new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null }
            );
        }
        catch (CommandFailedException e)
        {
            StandardStreams.WriteError($"{program}: {e.Message}");
            return e.ExitCode;
        }
        catch (Exception e) when (ResourceLimits.Explain(e) is { } limit)
        {
            StandardStreams.WriteError($"{program}: {limit}");
            return ExitCode.Failed;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            StandardStreams.WriteError($"{program}: I/O error: {e.Message}");
            return ExitCode.Failed;
        }
    }

    private static string PathOf(string program, Command command)
    {
        var names = new List<string>();
        for (Command? at = command; at is not null; at = at.Parents.OfType<Command>().FirstOrDefault())
            names.Insert(0, at is RootCommand ? program : at.Name);
        return string.Join(' ', names);
    }
}
