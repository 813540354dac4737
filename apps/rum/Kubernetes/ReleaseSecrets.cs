using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;

namespace Rum.Cli.Kubernetes;

/// <summary>Creates the secrets that the manifests name. One that exists is never changed.</summary>
internal sealed class ReleaseSecrets(KubernetesApi api, CancellationToken cancellation) : IDisposable
{
    private const string RootSecret = "rum-cluster-key",
        RootFile = "cluster.key",
        ProgramSecret = "rum-app-key",
        TenantFile = "app.key";

    private static readonly string[] s_servers = ["rum-kvs", "rum-s3"];

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("rum-");

    /// <summary>The file that holds the root key after <see cref="EnsureAsync"/>.</summary>
    public string RootKeyFile => Path.Combine(_directory.FullName, RootFile);

    /// <param name="silosExist">Whether silos run already, so that a new root key would split them.</param>
    public async Task EnsureAsync(bool silosExist, bool kvs, bool s3)
    {
        JsonNode root = await EnsureAsync(RootSecret, () =>
        {
            if (silosExist)
                throw new CommandFailedException(
                    ExitCode.Failed,
                    $"the secret {RootSecret} is missing, and the silos would refuse peers with a new key. Restore it: "
                        + $"kubectl create secret generic {RootSecret} --from-file={RootFile}"
                );
            ClusterKeys.Create(RootKeyFile);
            return new JsonObject { [RootFile] = File.ReadAllText(RootKeyFile) };
        });
        using (DurableFile file = DurableFile.Begin(RootKeyFile))
        {
            file.Stream.Write(EntryOf(root, RootSecret, RootFile));
            file.Commit();
        }
        await EnsureServerKeysAsync();
        await EnsureAsync(ProgramSecret, () => KeyOf("apps"));
        await EnsureAsync("rum-dashboard", static () => new() { ["password"] = Password() });
        if (kvs)
            await EnsureAsync("rum-kvs", static () => new() { ["password"] = Password() });
        if (s3)
            await EnsureAsync("rum-s3", static () => new() { ["access-key"] = "admin", ["secret-key"] = Password() });
    }

    public void Dispose() => _directory.Delete(recursive: true);

    private static string Password() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    private static byte[] EntryOf(JsonNode secret, string name, string entry) =>
        Convert.FromBase64String(
            (string?)secret["data"]?[entry]
                ?? throw new CommandFailedException(ExitCode.Failed, $"the secret {name} has no entry {entry}")
        );

    private JsonObject KeyOf(string tenant) =>
        new() { [TenantFile] = ClusterKeys.Read(RootKeyFile).OfTenantNamed(tenant) };

    // A server that has credentials but no key is older than 0.5, and its store belongs to the programs' tenant. Both
    // keys are made before any credentials, and also for a server that is turned off, so that no later run is misled.
    private async Task EnsureServerKeysAsync()
    {
        JsonNode? programs = await FindAsync(ProgramSecret);
        foreach (string server in s_servers)
        {
            bool mayHaveStore = programs is not null && await FindAsync(server) is not null;
            await EnsureAsync($"{server}-key", () =>
            {
                if (!mayHaveStore)
                    return KeyOf(server);
                Console.WriteLine($"{server} keeps its store, and so the tenant of {ProgramSecret}");
                return new() { [TenantFile] = Encoding.UTF8.GetString(EntryOf(programs!, ProgramSecret, TenantFile)) };
            });
        }
    }

    private Task<JsonNode?> FindAsync(string name) => api.GetAsync("api/v1", $"secrets/{name}", cancellation);

    private async Task<JsonNode> EnsureAsync(string name, Func<JsonObject> generate)
    {
        if (await FindAsync(name) is { } existing)
            return existing;
        var secret = new JsonObject
        {
            ["metadata"] = new JsonObject { ["name"] = name },
            ["stringData"] = generate(),
        };
        JsonNode created = await api.CreateAsync("api/v1", "secrets", secret, cancellation);
        Console.WriteLine($"created the secret {name}");
        return created;
    }
}
