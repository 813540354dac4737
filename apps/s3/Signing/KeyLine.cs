using System.Diagnostics.CodeAnalysis;

namespace Rum.S3.Signing;

/// <summary>A line of a file of keys: KEY SECRET BUCKET=read BUCKET=write.</summary>
internal static class KeyLine
{
    /// <summary>A key's rights as lines have them; empty: everything.</summary>
    public static string RightsOf(AccessKey key) =>
        key.Rights is null
            ? ""
            : string.Join(
                ' ',
                key.Rights.Select(static one => $"{one.Key}={(one.Value == BucketRight.Write ? "write" : "read")}")
            );

    /// <summary>A key that was stored.</summary>
    public static AccessKey Parse(string id, string secret, string rights) =>
        TryParse($"{id} {secret} {rights}", out AccessKey? key, out string error)
            ? key
            : throw new InvalidDataException($"The stored access key {id} is malformed: {error}");

    /// <summary>Reads one; false: <paramref name="error"/> says what is wrong.</summary>
    public static bool TryParse(string line, [NotNullWhen(true)] out AccessKey? key, out string error)
    {
        (key, error) = (null, "");
        string[] words = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (words.Length < 2)
        {
            error = "the access key must be followed by its secret key";
            return false;
        }
        var rights = new Dictionary<string, BucketRight>();
        foreach (string word in words.AsSpan(2))
        {
            int equals = word.LastIndexOf('=');
            BucketRight right =
                equals <= 0
                    ? BucketRight.None
                    : word[(equals + 1)..] switch
                    {
                        "read" => BucketRight.Read,
                        "write" => BucketRight.Write,
                        _ => BucketRight.None,
                    };
            if (right == BucketRight.None)
            {
                error = $"'{word}' must be BUCKET=read or BUCKET=write";
                return false;
            }
            rights[word[..equals]] = right;
        }
        key = new AccessKey(words[0], words[1], rights.Count == 0 ? null : rights);
        return true;
    }
}
