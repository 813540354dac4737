using System.Text;
using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>One thing in a list: a version of an object, or the beginning that many names share.</summary>
internal readonly record struct Listed(StoredObject? Version, byte[] Prefix, bool IsNewest)
{
    /// <summary>What a next list begins behind.</summary>
    public byte[] Name => Version?.Key ?? Prefix;
}

/// <summary>
/// Walks through a bucket's names in the order of their bytes. Names that are alike up to the delimiter are passed over
/// at once, however many there are.
/// </summary>
internal sealed class Listing(Tables tables, Bucket bucket, byte[] prefix, byte[] delimiter)
{
    /// <summary>
    /// What follows a name, at most so many; <paramref name="more"/>: there would be others. With versions: all of
    /// them, from behind one of the name's.
    /// </summary>
    public List<Listed> After(byte[] marker, int max, bool versions, long markerVersion, out bool more)
    {
        var all = new List<Listed>();
        more = false;
        byte[] from =
            Compare(marker, prefix) < 0 ? prefix
            : markerVersion == 0 ? Next(marker)
            : marker;
        long fromVersion = from == marker ? markerVersion : long.MinValue;
        // As in S3, a common prefix is listed only if it comes after the marker.
        if (Common(marker) is { } passed)
            (from, fromVersion) = (Behind(passed), long.MinValue);
        // The marker's own version may be gone by now, and an older one be the newest.
        byte[]? last = from == marker && tables.Newest(bucket, marker)?.Version <= markerVersion ? marker : null;
        while (from is not null)
        {
            byte[]? jump = null;
            foreach (StoredObject one in tables.From(bucket, from, fromVersion))
            {
                if (!one.Key.AsSpan().StartsWith(prefix))
                    return all;
                bool isNewest = last is null || !one.Key.AsSpan().SequenceEqual(last);
                last = one.Key;
                if (!versions && (!isNewest || one.IsDeleteMarker))
                    continue;
                if (all.Count == max)
                {
                    more = true;
                    return all;
                }
                if (Common(one.Key) is not { } common)
                {
                    all.Add(new Listed(one, [], isNewest));
                    continue;
                }
                all.Add(new Listed(null, common, true));
                jump = Behind(common);
                break;
            }
            if (jump is null)
                return all;
            (from, fromVersion) = (jump, long.MinValue);
        }
        return all;
    }

    /// <summary>
    /// The number of the version after which a page begins; 0: after all of them. The version need not exist any more.
    /// </summary>
    public long Position(byte[] key, string? version) =>
        string.IsNullOrEmpty(version) ? 0
        : key.Length == 0 ? throw S3Error.InvalidArgument("A version-id-marker requires a key-marker.")
        // A deleted null version has no known place: repeating the key's versions is safer than skipping them.
        : version == "null" ? tables.Version(bucket, key, version)?.Version ?? long.MinValue
        : StoredObject.NumberOf(version);

    /// <summary>The uploads after one, by key and upload ID. A common prefix has a name and no upload.</summary>
    public IEnumerable<(Upload? Upload, byte[] Name)> UploadsAfter(byte[] marker, string id)
    {
        byte[]? from =
            Common(marker) is { } passed ? Behind(passed)
            : Compare(marker, prefix) < 0 ? prefix
            : id.Length == 0 ? Next(marker)
            : marker;
        while (from is not null)
        {
            IEnumerable<Upload> rest = tables.UploadsFrom(bucket, from, from == marker ? id : "");
            from = null;
            foreach (Upload one in rest.TakeWhile(one => one.Key.AsSpan().StartsWith(prefix)))
            {
                if (Common(one.Key) is { } common)
                {
                    yield return (null, common);
                    from = Behind(common);
                    break;
                }
                yield return (one, one.Key);
            }
        }
    }

    /// <summary>The continuation token for the page after a name.</summary>
    public static string ToToken(byte[] name) => Convert.ToBase64String(name);

    /// <summary>The name in a continuation token.</summary>
    public static byte[] FromToken(string token)
    {
        try
        {
            byte[] name = Convert.FromBase64String(token);
            return System.Text.Unicode.Utf8.IsValid(name) ? name : throw new FormatException();
        }
        catch (FormatException)
        {
            throw S3Error.InvalidArgument("The continuation token provided is incorrect");
        }
    }

    /// <summary>The order of names.</summary>
    public static int Compare(byte[] a, byte[] b) => a.AsSpan().SequenceCompareTo(b);

    /// <summary>A text's bytes, as names are.</summary>
    public static byte[] Bytes(string? text) => Encoding.UTF8.GetBytes(text ?? "");

    // The first name that can follow one.
    private static byte[] Next(byte[] name) => name.Length == 0 ? name : [.. name, 0];

    // The first name that doesn't begin with this. No byte of UTF-8 is 255.
    private static byte[] Behind(byte[] beginning)
    {
        byte[] behind = [.. beginning];
        behind[^1]++;
        return behind;
    }

    private byte[]? Common(byte[] name)
    {
        if (delimiter.Length == 0 || !name.AsSpan().StartsWith(prefix))
            return null;
        int at = name.AsSpan(prefix.Length).IndexOf(delimiter);
        return at < 0 ? null : name[..(prefix.Length + at + delimiter.Length)];
    }
}
