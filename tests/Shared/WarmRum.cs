using System.Diagnostics;

namespace Rum.Tests;

/// <summary>
/// Runs commands of <c>rum</c> in processes that are reused, because starting the runtime is most of a command's CPU
/// time. They cannot run in the test process: keys, environment and console belong to a whole process.
/// </summary>
/// <remarks>
/// For commands that only talk to the silos and use files. Use <see cref="RumProcess"/> for one that runs a silo, loads
/// the client library, reads standard input or gets a signal, and where the process itself is the subject.
/// </remarks>
internal static class WarmRum
{
    private static readonly WarmProcesses s_pool = new();

    /// <summary>Runs a command without a key.</summary>
    public static Task<CommandResult> RunAsync(params string[] arguments) => RunWithAsync("", "", arguments);

    /// <summary>Runs a command against a cluster, with its root key if it has one.</summary>
    public static Task<CommandResult> RumAsync(this TestCluster cluster, params string[] arguments) =>
        cluster.RumWithKeyAsync(cluster.KeyFile ?? "", arguments);

    /// <summary>Runs a command against a cluster with the key in a file, or with none for an empty name.</summary>
    public static Task<CommandResult> RumWithKeyAsync(
        this TestCluster cluster,
        string key,
        params string[] arguments
    ) => RunWithAsync(cluster.Machines, key, arguments);

    /// <summary>Runs a command with these values of RUM_MACHINES and RUM_KEY_FILE; empty leaves one unset.</summary>
    public static async Task<CommandResult> RunWithAsync(string machines, string key, params string[] arguments)
    {
        Process rum = s_pool.Take() ?? WarmProcesses.Start();
        WarmProcesses.Send(rum, arguments, machines, key);
        Task<(int? Exit, string Text)> output = ReadAsync(rum.StandardOutput),
            errors = ReadAsync(rum.StandardError);
        try
        {
            await Task.WhenAll(output, errors).WaitAsync(Eventually.Patience);
        }
        catch (TimeoutException)
        {
            rum.Kill();
        }
        var result = new CommandResult((await output).Exit ?? -1, (await output).Text, (await errors).Text);
        if (!rum.HasExited && (await output).Exit is not null && (await errors).Exit is not null)
        {
            s_pool.Give(rum);
            return result;
        }
        rum.Dispose();
        throw new InvalidOperationException($"rum {string.Join(' ', arguments)} crashed or hung:\n{result.Said}");
    }

    // The exit code is null if the stream closed before the command ended.
    private static async Task<(int? Exit, string Text)> ReadAsync(StreamReader stream)
    {
        var lines = new List<string>();
        while (await stream.ReadLineAsync() is { } line)
        {
            if (WarmProcesses.Parse(line) is (string last, int exit))
                return (exit, string.Join('\n', last.Length > 0 ? [.. lines, last] : lines));
            lines.Add(line);
        }
        return (null, string.Join('\n', lines));
    }
}
