using System.Reflection;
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

    private static readonly string[] s_variables = ["RUM_MACHINES", "RUM_KEY_FILE", "RUM_SILO_PLANE"];

    /// <summary>The line of input for a command. An empty value leaves its variable unset.</summary>
    public static string Request(string directory, string machines, string key, string plane, string[] arguments) =>
        string.Join(' ', new[] { directory, machines, key, plane }.Concat(arguments).Select(Uri.EscapeDataString));

    /// <summary>Runs one command for each line of input, which is a <see cref="Request"/>.</summary>
    public static void Initialize()
    {
        Environment.SetEnvironmentVariable(Variable, null);
        while (Console.ReadLine() is { } line)
        {
            string[] words = Array.ConvertAll(line.Split(' '), Uri.UnescapeDataString);
            Environment.CurrentDirectory = words[0];
            for (int i = 0; i < s_variables.Length; i++)
                Environment.SetEnvironmentVariable(s_variables[i], words[1 + i] is "" ? null : words[1 + i]);
            string[] arguments = words[(1 + s_variables.Length)..];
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
}
