using Rum.S3.Signing;
using Rum.Servers;
using Rum.Silo.Configuration;

namespace Rum.S3;

/// <summary>Checks settings and turns them into <see cref="S3Settings"/>.</summary>
internal sealed class S3SettingsReader(IReadOnlyDictionary<string, SettingValue> values)
    : ServerSettingsReader<S3Settings>(values)
{
    public const int SecretMin = 8;

    // Clients give up after a minute without an answer, and a request may wait twice: for its bytes, then for its
    // commit.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(25);

    /// <inheritdoc/>
    protected override S3Settings ReadAll() =>
        new()
        {
            Server = ReadServer(S3Setting.Name, S3Setting.Port) with
            {
                Patience = Environment.GetEnvironmentVariable("RUM_FAULT_TIMEOUT") is null ? Patience : null,
            },
            Region = Text("region") ?? "us-east-1",
            Domains = (Text("domain") ?? "localhost").Split(
                ',',
                StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries
            ),
            FirstKey = FirstKey(),
            Keys = File("keys") is { } keys && Errors.Count == 0 ? ReadKeys(keys) : [],
        };

    private List<AccessKey> ReadKeys(string path)
    {
        var keys = new List<AccessKey>();
        try
        {
            int number = 0;
            foreach (string line in System.IO.File.ReadLines(path))
            {
                number++;
                if (line.AsSpan().Trim().IsEmpty || line.TrimStart().StartsWith('#'))
                    continue;
                if (KeyLine.TryParse(line, out AccessKey? key, out string error))
                    keys.Add(key);
                else
                    Add($"keys: {path}:{number}: {error}");
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Add($"keys: cannot read {path}: {e.Message}");
        }
        return keys;
    }

    private AccessKey? FirstKey()
    {
        (string? id, string? secret) = (Text("access-key"), Text("secret-key"));
        if (id is null && secret is null)
            return null;
        if (id is null || secret is null)
            Add("access-key and secret-key: one is missing; set both, or neither to generate them");
        else if (secret.Length < SecretMin)
            Add($"secret-key: it has {secret.Length} characters; at least {SecretMin} are required");
        else
            return new AccessKey(id, secret);
        return null;
    }
}
