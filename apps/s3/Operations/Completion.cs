using System.Globalization;
using System.Security.Cryptography;
using System.Xml.Linq;
using Rum.S3.Bodies;
using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>What a CompleteMultipartUpload request claims about its parts and the whole object.</summary>
internal sealed class Completion
{
    private const long PartMin = 5L << 20;
    private const string ChecksumPrefix = "Checksum";

    private readonly S3Request _request;
    private readonly List<(int Number, string ETag, string[] Checksums)> _listed;

    /// <summary>Reads the request's list of parts.</summary>
    public Completion(S3Request request, XElement document)
    {
        _request = request;
        _listed = [.. document.Elements("Part").Select(Read)];
        if (_listed.Count == 0)
            throw S3Error.MalformedXml("There must be at least one part.");
        if (_listed.Zip(_listed.Skip(1)).Any(static pair => pair.Second.Number <= pair.First.Number))
            throw new S3Error(
                400,
                "InvalidPartOrder",
                "The list of parts was not in ascending order. Parts must be ordered by part number."
            );
    }

    /// <summary>The listed ones among an upload's parts.</summary>
    public List<Part> Select(List<Part> uploaded)
    {
        Dictionary<int, Part> there = uploaded.ToDictionary(static part => part.Number);
        List<Part> parts = _listed.ConvertAll(one =>
            there.TryGetValue(one.Number, out Part? part)
            && part.ETag == one.ETag
            && one.Checksums.All(checksum => checksum == part.Checksum)
                ? part
                : throw new S3Error(
                    400,
                    "InvalidPart",
                    $"Part {one.Number} was not uploaded, or its ETag or checksum differs from the listed one."
                )
        );
        if (parts.SkipLast(1).FirstOrDefault(static part => part.Size < PartMin) is { } small)
            throw new S3Error(
                400,
                "EntityTooSmall",
                $"Part {small.Number} has {small.Size} bytes; all but the last need at least {PartMin}."
            );
        return parts;
    }

    /// <summary>The object that the parts make.</summary>
    public StoredObject Join(Upload upload, List<Part> parts, DateTimeOffset now)
    {
        var whole = new StoredObject
        {
            Key = upload.Key,
            Created = now,
            Size = parts.Sum(static part => part.Size),
            ETag = ETagOf(parts.Select(static part => part.ETag)),
            Headers = upload.Headers,
            Checksum = UploadChecksum.Join(upload.Checksum ?? ClaimedKind(), parts),
            Tags = upload.Tags,
            Acl = upload.Acl,
            Parts = [.. parts.Select(static part => part.Size)],
        };
        Check(whole);
        return whole;
    }

    /// <summary>Whether this request repeats the one that made an object.</summary>
    public bool Repeats(StoredObject whole)
    {
        if (
            !_listed.TrueForAll(static one =>
                one.ETag.Length == 2 * MD5.HashSizeInBytes && one.ETag.All(char.IsAsciiHexDigit)
            )
            || ETagOf(_listed.Select(static one => one.ETag)) != whole.ETag
        )
            return false;
        Check(whole);
        return true;
    }

    private static (int, string, string[]) Read(XElement part) =>
        (
            int.TryParse(
                part.Element("PartNumber")?.Value,
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out int number
            )
                ? number
                : throw S3Error.MalformedXml("A part has no number."),
            (part.Element("ETag")?.Value ?? "").Trim('"', ' '),
            [
                .. from one in part.Elements()
                where one.Name.LocalName.StartsWith(ChecksumPrefix, StringComparison.Ordinal) && one.Value.Length > 0
                select $"{one.Name.LocalName[ChecksumPrefix.Length..]}:{one.Value}",
            ]
        );

    // The MD5 of the parts' MD5s, and how many there are.
    private string ETagOf(IEnumerable<string> parts) =>
        $"{Convert.ToHexStringLower(MD5.HashData([.. parts.SelectMany(Convert.FromHexString)]))}-{_listed.Count}";

    // For an upload that was created without an algorithm, and whose completion has a checksum.
    private string? ClaimedKind()
    {
        foreach (string algorithm in BodyChecksum.Names)
        {
            if (_request.Header(BodyChecksum.Header(algorithm)) is not { } claimed)
                continue;
            string? type = _request.Header(UploadChecksum.TypeHeader)
                ?? (JoinedChecksum.IsFor(algorithm) ? BodyChecksum.TypeOf(claimed) : null);
            return $"{algorithm}:{UploadChecksum.TypeOf(algorithm, type)}";
        }
        return null;
    }

    private void Check(StoredObject whole)
    {
        if (
            _request.Header("x-amz-mp-object-size") is { } size
            && size != whole.Size.ToString(CultureInfo.InvariantCulture)
        )
            throw S3Error.InvalidRequest($"x-amz-mp-object-size is {size}, but the parts have {whole.Size} bytes.");
        if (
            _request.Header(UploadChecksum.TypeHeader) is { } type
            && type != (whole.Checksum is null ? UploadChecksum.Full : BodyChecksum.TypeOf(whole.Checksum))
        )
            throw new S3Error(400, "BadDigest", $"The upload was not created with the checksum type {type}.");
        foreach (string name in BodyChecksum.Names)
        {
            if (_request.Header(BodyChecksum.Header(name)) is not { } claimed)
                continue;
            if (whole.Checksum?.Split(':') is not [string algorithm, string found] || algorithm != name)
                throw S3Error.InvalidRequest(
                    $"The {name} checksum cannot be verified. Create the upload with that checksum algorithm."
                );
            // A composite checksum may come without its number of parts.
            if (claimed != found && claimed != found.Split('-')[0])
                throw new S3Error(400, "BadDigest", $"The object's {name} is {found}, not {claimed}.");
        }
    }
}
