namespace Rum.Cluster.Tests.Processes;

/// <summary><c>rum</c> as a shell starts it, with redirections or limits. In the script it is <c>"$@"</c>.</summary>
internal sealed class ShellRum(string script, params string[] arguments)
    : TestProcess(
        "bash",
        ["-c", script, "bash", "dotnet", RumProcess.Program, .. arguments],
        new Dictionary<string, string>()
    )
{
    /// <summary>Starts a new cluster of one silo without keys.</summary>
    public static ShellRum Silo(string script, TemporaryDirectory directory, int port, params string[] more)
    {
        File.WriteAllText(directory.File("machines.csv"), $"127.0.0.1:{port}\n");
        return new ShellRum(
            script,
            [
                "silo",
                "run",
                "--init",
                "--security=none",
                "--machines",
                directory.File("machines.csv"),
                "--data",
                directory.File($"data-{port}"),
                "--memory",
                "64M",
                .. more,
            ]
        );
    }

    /// <summary>Waits until the silo at a port is ready.</summary>
    public Task ReadyAsync(int port) =>
        Eventually.Async(
            async () => (await RumProcess.GetAsync(port, "/health/ready")).Status == System.Net.HttpStatusCode.OK,
            "the silo is ready",
            () => Said
        );
}
