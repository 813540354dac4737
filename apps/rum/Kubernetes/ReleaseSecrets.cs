using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;

namespace Rum.Cli.Kubernetes;

/// <summary>Creates the secrets that the manifests name. One that exists is never changed.</summary>
internal sealed class ReleaseSecrets(KubernetesApi api, CancellationToken cancellation) : IDisposable
{
    private const string RootSecret = "rum-cluster-key",
        RootFile = "cluster.key";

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
        string encoded = (string?)root["data"]?[RootFile]
            ?? throw new CommandFailedException(ExitCode.Failed, $"the secret {RootSecret} has no entry {RootFile}");
        using (DurableFile file = DurableFile.Begin(RootKeyFile))
        {
            file.Stream.Write(Convert.FromBase64String(encoded));
            file.Commit();
        }
        await EnsureAsync("rum-app-key", () =>
            new() { ["app.key"] = ClusterKeys.Read(RootKeyFile).OfTenantNamed("apps") }
        );
        await EnsureAsync("rum-dashboard", static () => new() { ["password"] = Password() });
        if (kvs)
            await EnsureAsync("rum-kvs", static () => new() { ["password"] = Password() });
        if (s3)
            await EnsureAsync("rum-s3", static () => new() { ["access-key"] = "admin", ["secret-key"] = Password() });
    }

    public void Dispose() => _directory.Delete(recursive: true);

    private static string Password() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    private async Task<JsonNode> EnsureAsync(string name, Func<JsonObject> generate)
    {
        if (await api.GetAsync("api/v1", $"secrets/{name}", cancellation) is { } existing)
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
