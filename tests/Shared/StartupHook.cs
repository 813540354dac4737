using System.Reflection;
using System.Text.Json;
using Rum.FastPath.Keys;
using Rum.Tests;

/// <summary>
/// The other end of <see cref="WarmProcesses"/>. The runtime finds this class by its name, which must have no
/// namespace, and calls it in a <c>rum</c> process before Main.
/// </summary>
internal static class StartupHook
{
    public const string Variable = "DOTNET_STARTUP_HOOKS";

    /// <summary>Ends a command's output on each stream, and is followed by its exit code.</summary>
    public const char End = '\x1e';

    /// <summary>Runs one command for each line of input, which is a <see cref="Request"/> in JSON.</summary>
    public static void Initialize()
    {
        Environment.SetEnvironmentVariable(Variable, null);
        while (Console.ReadLine() is { } line)
        {
            (string directory, Dictionary<string, string?> variables, string[] arguments) =
                JsonSerializer.Deserialize<Request>(line)!;
            Environment.CurrentDirectory = directory;
            foreach ((string name, string? value) in variables)
                Environment.SetEnvironmentVariable(name, value is "" ? null : value);
            int exit = arguments is ["silo", "run", ..] ? RunSilo(arguments) : Run(arguments);
            // As an exit would, this drops the command's key and closes the files that it left open.
            ProcessKeys.Use((string?)null);
            GC.Collect();
            GC.WaitForPendingFinalizers();
            Console.WriteLine($"{End}{exit}");
            Console.Error.WriteLine($"{End}{exit}");
        }
        Environment.Exit(0);
    }

    private static int Run(string[] arguments) =>
        (int)
            Assembly
                .GetEntryAssembly()!
                .EntryPoint!.Invoke(null, BindingFlags.DoNotWrapExceptions, null, [arguments], null)!;

    // The next line stops the silo. One that ends in any other way ends the process, as it does without this hook.
    private static int RunSilo(string[] arguments)
    {
        Task<int> silo = Task.Factory.StartNew(() => Run(arguments), TaskCreationOptions.LongRunning);
        if (Task.WaitAny(silo, Task.Factory.StartNew(Console.ReadLine, TaskCreationOptions.LongRunning)) == 0)
            Environment.Exit(silo.GetAwaiter().GetResult());
        TestProcess.TerminateSelf();
        return silo.GetAwaiter().GetResult();
    }

    /// <summary>A command. A variable without a value is removed.</summary>
    internal sealed record Request(string Directory, Dictionary<string, string?> Variables, string[] Arguments);
}
