using Rum.S3.Bodies;
using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>The checksum of an object that is uploaded in parts.</summary>
internal static class UploadChecksum
{
    public const string TypeHeader = "x-amz-checksum-type";

    /// <summary>COMPOSITE is the checksum of the parts' checksums, FULL_OBJECT that of all bytes.</summary>
    public const string Composite = "COMPOSITE",
        Full = "FULL_OBJECT";

    /// <summary>The type that a client asked for, or the algorithm's default.</summary>
    public static string TypeOf(string algorithm, string? asked)
    {
        if (string.IsNullOrEmpty(asked))
            return algorithm == "CRC64NVME" ? Full : Composite;
        bool fits = asked == Composite ? algorithm != "CRC64NVME" : asked == Full && JoinedChecksum.IsFor(algorithm);
        return fits
            ? asked
            : throw S3Error.InvalidRequest(
                $"The {asked} checksum type cannot be used with the {algorithm} checksum algorithm."
            );
    }

    /// <summary>The whole object's, of the kind "ALGORITHM:TYPE"; null: there is no kind, or a part lacks it.</summary>
    public static string? Join(string? kind, List<Part> parts)
    {
        if (
            kind?.Split(':') is not [string algorithm, string type]
            || parts.Any(part => part.Checksum?.StartsWith(algorithm + ":", StringComparison.Ordinal) != true)
        )
            return null;
        IEnumerable<(string Checksum, long Size)> all = parts.Select(part =>
            (part.Checksum![(algorithm.Length + 1)..], part.Size)
        );
        if (TypeOf(algorithm, type) == Full)
            return $"{algorithm}:{JoinedChecksum.Of(algorithm, all)}";
        using BodyChecksum checksum = BodyChecksum.Create(algorithm);
        foreach ((string one, _) in all)
            checksum.Append(Convert.FromBase64String(one));
        return $"{algorithm}:{checksum.End()}-{parts.Count}";
    }
}
