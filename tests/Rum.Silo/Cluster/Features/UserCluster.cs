namespace Rum.Cluster.Tests.Features;

/// <summary>
/// Three silos of out/bin as the operator's guide sets them up, with the defaults.
/// </summary>
public sealed class UserCluster : IAsyncLifetime
{
    private const int Silos = 3;

    private readonly TemporaryDirectory _directory = new();
    private readonly int[] _ports = [.. Enumerable.Range(0, Silos).Select(static _ => Ports.Free())];
    private readonly TestProcess?[] _silos = new TestProcess?[Silos];

    internal static string Built => Path.Combine(Repository.Root, "out");

    internal int Port => _ports[0];

    private static bool IsBuilt => File.Exists(Path.Combine(Built, "lib", "librum_sqlite.so"));

    private string RootKey => _directory.File("0/cluster.key");

    public async ValueTask InitializeAsync()
    {
        if (!IsBuilt)
            return;
        File.WriteAllLines(_directory.File("machines.csv"), _ports.Select(static port => $"127.0.0.1:{port}"));
        using var init = new Shell("rum cluster init --data 0", _directory.Path, key: null);
        await init.OutputAsync();
        await StartSilosAsync();
    }

    public ValueTask DisposeAsync()
    {
        Array.ForEach(_silos, static silo => silo?.Dispose());
        _directory.Dispose();
        return default;
    }

    internal static void Require()
    {
        Needs.Installed(IsBuilt, "out/ (run make)");
        Needs.Userfaultfd();
    }

    /// <summary>Starts the silos that are not running, and waits until the cluster can lose one.</summary>
    internal async Task StartSilosAsync()
    {
        for (int i = 0; i < Silos; i++)
        {
            if (_silos[i] is { HasExited: false })
                continue;
            _silos[i]?.Dispose();
            _silos[i] = Start(
                $"rum silo run --machines machines.csv --self 127.0.0.1:{_ports[i]} --data {i} "
                    + $"--memory 1G --key-file '{RootKey}'"
            );
        }
        foreach (TestProcess? silo in _silos)
            await silo!.SaysAsync("Orleans has joined its cluster");
        string status = "";
        await Eventually.Async(
            async () => (status = await RunAsync("rum status 2>&1 || true")).Contains("loss of any one"),
            "the cluster can lose a silo",
            () => status
        );
    }

    internal Task KillAsync(params int[] silos) => Task.WhenAll(silos.Select(silo => _silos[silo]!.KillAsync()));

    /// <summary>Creates a tenant, and returns its key file.</summary>
    internal async Task<string> TenantAsync(string name)
    {
        await RunAsync($"umask 077; rum key tenant {name} > {name}.key");
        return _directory.File($"{name}.key");
    }

    /// <summary>Starts one command, by default with the root key.</summary>
    internal TestProcess Start(string command, string? key = null) =>
        new Shell($"exec {command}", _directory.Path, key ?? RootKey);

    /// <summary>Runs a script, which must succeed, and returns its standard output.</summary>
    internal async Task<string> RunAsync(string script, string? key = null)
    {
        using var shell = new Shell(script, _directory.Path, key ?? RootKey);
        return await shell.OutputAsync();
    }

    // None of the variables that tests and eng/test.sh set for RUM and the runtime is passed on.
    private sealed class Shell(string script, string directory, string? key)
        : TestProcess(
            "env",
            [
                "--ignore-environment",
                $"--chdir={directory}",
                $"HOME={directory}",
                $"PATH={Built}/bin:{Environment.GetEnvironmentVariable("PATH")}",
                $"PKG_CONFIG_PATH={Built}/lib/pkgconfig",
                .. (string[])(key is null ? [] : [$"RUM_MACHINES={directory}/machines.csv", $"RUM_KEY_FILE={key}"]),
                .. (string[])["bash", "-euo", "pipefail", "-c", script],
            ],
            []
        )
    {
        public async Task<string> OutputAsync()
        {
            Assert.True(await EndAsync() == 0, Said);
            return StandardOutput;
        }
    }
}
