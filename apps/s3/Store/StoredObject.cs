using System.Globalization;
using Rum.S3.Http;

namespace Rum.S3.Store;

/// <summary>What a version of an object is.</summary>
[Flags]
internal enum ObjectKind
{
    /// <summary>Bytes under a version's name of its own.</summary>
    Plain = 0,

    /// <summary>The version called "null", which is overwritten: written while the bucket keeps no versions.</summary>
    Null = 1,

    /// <summary>It only says that the object is deleted.</summary>
    DeleteMarker = 2,
}

/// <summary>A version of an object, without its bytes.</summary>
internal sealed record StoredObject
{
    public byte[] Key { get; init; } = [];

    /// <summary>Its number: the newest of a key is the lowest.</summary>
    public long Version { get; init; }

    public ObjectKind Kind { get; init; }

    public DateTimeOffset Created { get; init; }

    public long Size { get; init; }

    /// <summary>Without quotes.</summary>
    public string ETag { get; init; } = "";

    /// <summary>Where its bytes are, in their order.</summary>
    public IReadOnlyList<Run> Runs { get; init; } = [];

    /// <summary>What is sent with it, "name:value" a line.</summary>
    public string Headers { get; init; } = "";

    /// <summary>Another checksum, "CRC32:value"; null: none was asked for.</summary>
    public string? Checksum { get; init; }

    /// <summary>Its tags, "name=value&amp;..." as in a query.</summary>
    public string? Tags { get; init; }

    /// <summary>A canned ACL; null: private.</summary>
    public string? Acl { get; init; }

    /// <summary>The sizes of its parts, where it was uploaded in parts.</summary>
    public IReadOnlyList<long>? Parts { get; init; }

    public bool IsDeleteMarker => (Kind & ObjectKind.DeleteMarker) != 0;

    /// <summary>What clients call the version.</summary>
    public string VersionName => (Kind & ObjectKind.Null) != 0 ? "null" : NameOf(Version);

    /// <summary>The name of a version's number.</summary>
    public static string NameOf(long version) => (-version).ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>The number in such a name.</summary>
    public static long NumberOf(string name) =>
        name.Length == 16
        && long.TryParse(name, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long number)
            ? -number
            : throw S3Error.InvalidArgument("Invalid version id specified");
}
