using Rum.Cluster.Tests.Features;

namespace Rum.Cluster.Tests.Mounts;

/// <summary>Runs scripts as a tenant in a directory of their own, and unmounts what they leave there.</summary>
internal sealed class MountRig(UserCluster cluster, string tenant) : IAsyncDisposable
{
    private const string Prelude = """
        fails() { if "${@:2}" 2> why; then echo "succeeded: ${*:2}"; exit 1; fi; grep -q "$1" why || { cat why; exit 1; }; }
        await() { timeout 170 bash -c "until $1; do sleep 0.1; done" || { echo "not in time: $1"; exit 1; }; }
        server() { /usr/bin/python3 -c 'import fcntl, os, sys; print(fcntl.ioctl(os.open(sys.argv[1], 0), 0x724D))' "$1"; }
        trap 'echo "line $LINENO failed: $BASH_COMMAND" >&2' ERR
        """;

    private readonly TemporaryDirectory _directory = new();

    public static string Sources => Path.Combine(Repository.Root, "tests/Rum.Silo/Cluster/Mounts");

    public string Key { get; private set; } = "";

    public static async Task<MountRig> StartAsync(UserCluster cluster, string tenant)
    {
        UserCluster.Require();
        Needs.Fuse();
        return new(cluster, tenant) { Key = await cluster.TenantAsync(tenant) };
    }

    public string File(string name) => _directory.File(name);

    /// <summary>
    /// The script must succeed. It has the functions <c>fails TEXT COMMAND</c>, <c>await CONDITION</c> and
    /// <c>server PATH</c>, which prints a mount's process.
    /// </summary>
    public Task<string> RunAsync(string script, string? key = null) => cluster.RunAsync(Whole(script), key ?? Key);

    public TestProcess Start(string script)
    {
        string file = File($"{Guid.NewGuid()}.sh");
        System.IO.File.WriteAllText(file, Whole(script));
        return cluster.Start($"bash -euo pipefail '{file}'", Key);
    }

    public Task SetQuotaAsync(string memory) => cluster.RunAsync($"rum tenant quota {tenant} --memory {memory}");

    public async ValueTask DisposeAsync()
    {
        await RunAsync(
            """for it in $(findmnt -rn -t fuse.rum -o TARGET | grep -F "$PWD/"); do fusermount3 -uz "$it"; done"""
        );
        _directory.Dispose();
    }

    private string Whole(string script) => $"cd '{_directory.Path}'\n{Prelude}\n{script}";
}
