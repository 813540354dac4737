namespace Rum.Native.Tests;

/// <summary>The program "records" of bench/workloads for .NET, Java and Node.js, and a silo for it.</summary>
public sealed class RuntimeWorkloads : IAsyncLifetime
{
    private readonly TestCluster _silo = new(1) { CouncilMemory = "1G" };
    private readonly TemporaryDirectory _directory = new();
    private readonly HashSet<string> _built = [];

    public async ValueTask InitializeAsync() => await _silo.StartAllAsync();

    /// <summary>Runs a shell script as a job with so much local memory, and returns both of its outputs.</summary>
    public async Task<string> RunAsync(string runtime, long mib, string script, params string[] options)
    {
        Needs.FaultsInSystemCalls();
        Needs.Program(runtime == "java" ? "javac" : runtime);
        if (_built.Add(runtime))
            await RunAsync(["sh", Path.Combine(NativePrograms.Root, "bench/workloads/prepare.sh"), runtime]);
        using var group = new LimitedGroup(mib << 20);
        string[] rum =
            options.Length == 0
                ? [$"LD_PRELOAD={Path.Combine(AppContext.BaseDirectory, "librum-preload.so")}"]
                : ["dotnet", RumProcess.Program, "run", .. options, "--"];
        string[] settings = [$"RUM_MACHINES={_silo.Machines}", "RUM_START_TIMEOUT=60s", "RUM_LEASE=2m"];
        return await RunAsync([.. group.Launcher, "env", .. settings, .. rum, "sh", "-c", script]);
    }

    public ValueTask DisposeAsync()
    {
        _silo.Dispose();
        _directory.Dispose();
        return default;
    }

    // The environment of the tests may have settings for these runtimes.
    private async Task<string> RunAsync(string[] command)
    {
        using var process = new Env([
            "-i",
            "-C",
            _directory.Path,
            $"PATH={Environment.GetEnvironmentVariable("PATH")}",
            .. command,
        ]);
        Assert.True(await process.ExitAsync() == 0, process.Said);
        return process.Said;
    }

    private sealed class Env(string[] arguments) : TestProcess("env", arguments, []);
}
