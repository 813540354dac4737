using System.Text.Json;
using Rum.Cli;
using Rum.FastPath.Keys;

/// <summary>
/// The other end of <see cref="Rum.Cluster.Tests.Commands.WarmRum"/>. The runtime finds this class by its name, which
/// must have no namespace, and calls it in a <c>rum</c> process before Main.
/// </summary>
internal static class StartupHook
{
    public const string Variable = "DOTNET_STARTUP_HOOKS";

    /// <summary>Ends a command's output on each stream, and is followed by its exit code.</summary>
    public const char End = '\x1e';

    /// <summary>
    /// Runs one command for each line of input: a JSON array of machines file, key file and arguments.
    /// </summary>
    public static void Initialize()
    {
        Environment.SetEnvironmentVariable(Variable, null);
        while (Console.ReadLine() is { } line)
        {
            string[] words = [.. JsonElement.Parse(line).EnumerateArray().Select(static it => it.GetString()!)];
            Environment.SetEnvironmentVariable("RUM_MACHINES", words[0].Length > 0 ? words[0] : null);
            Environment.SetEnvironmentVariable(ProcessKeys.Variable, words[1].Length > 0 ? words[1] : null);
            int exit = RumCommand.RunAsync(words[2..]).GetAwaiter().GetResult();
            // As an exit would, this drops the command's key and closes the files that it left open.
            ProcessKeys.Use((string?)null);
            GC.Collect();
            GC.WaitForPendingFinalizers();
            Console.WriteLine($"{End}{exit}");
            Console.Error.WriteLine($"{End}{exit}");
        }
        Environment.Exit(0);
    }
}
