using System.Security.Cryptography;
using Rum.S3.Http;

namespace Rum.S3.Bodies;

/// <summary>
/// Computes what a body is known by, and compares it with what the client said, before and behind the body.
/// </summary>
internal sealed class BodyChecks : IDisposable
{
    // Another thread needs some time to wake up: the first bytes of a large body are summed meanwhile.
    private const int FirstBytes = 16 << 10;

    private readonly IncrementalHash _md5 = IncrementalHash.CreateHash(HashAlgorithmName.MD5);
    private readonly IncrementalHash? _sha256;
    private readonly Lock _first = new();
    private readonly string? _saidSha256;
    private readonly byte[]? _saidMd5;
    private readonly string? _algorithm;
    private readonly string? _said;
    private readonly BodyChecksum? _checksum;
    private readonly bool _isTrailerAnnounced;
    private Task _summing = Task.CompletedTask;
    private bool _begun;

    /// <summary>For bytes that no client sent, with the sum of an algorithm; null: of none but MD5.</summary>
    public BodyChecks(string? algorithm = null)
    {
        _algorithm = algorithm;
        if (algorithm is not null)
            _checksum = BodyChecksum.Create(algorithm);
    }

    /// <summary>
    /// For a request's body. Its checksum must be of the <paramref name="wanted"/> algorithm, if there is one.
    /// </summary>
    public BodyChecks(S3Request request, string? wanted = null)
    {
        string signed = request.Header("x-amz-content-sha256") ?? "";
        if (signed.Length == 2 * SHA256.HashSizeInBytes)
        {
            _saidSha256 = signed;
            _sha256 = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        }
        if (request.Header("Content-MD5") is { } md5)
        {
            _saidMd5 = new byte[MD5.HashSizeInBytes];
            if (!Convert.TryFromBase64String(md5, _saidMd5, out int bytes) || bytes != _saidMd5.Length)
                throw new S3Error(400, "InvalidDigest", "Content-MD5 is not a Base64-encoded MD5 digest.");
        }
        // Where an upload is completed they are the whole object's.
        bool areBodys = !(request.Method == "POST" && request.Query.Has("uploadId"));
        foreach (
            KeyValuePair<string, Microsoft.Extensions.Primitives.StringValues> header in request.Http.Request.Headers
        )
        {
            if (!areBodys || BodyChecksum.Of(header.Key) is not { } name)
                continue;
            if (_said is not null)
                throw SeveralChecksums();
            (_algorithm, _said) = (name, header.Value.ToString());
        }
        if (request.Header("x-amz-trailer") is { } trailer)
        {
            string behind = BodyChecksum.Of(trailer.Trim()) ?? throw S3Error.NotImplemented($"The trailer {trailer}");
            if ((_algorithm ?? behind) != behind)
                throw SeveralChecksums();
            (_algorithm, _isTrailerAnnounced) = (behind, true);
        }
        string? asked = BodyChecksum.AlgorithmIn(request, "x-amz-sdk-checksum-algorithm");
        if (wanted is not null && (_algorithm ?? wanted) != wanted)
            throw S3Error.InvalidRequest($"The checksum must be a {wanted}, not a {_algorithm}.");
        _algorithm ??= wanted ?? asked;
        if (_algorithm is not null)
            _checksum = BodyChecksum.Create(_algorithm);
    }

    /// <summary>The MD5 sum, when it has ended.</summary>
    public byte[] Md5 { get; private set; } = [];

    /// <summary>The other checksum's name and value; null: none was asked for.</summary>
    public string? Other { get; private set; }

    /// <summary>Takes bytes.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        _md5.AppendData(bytes);
        _sha256?.AppendData(bytes);
        _checksum?.Append(bytes);
    }

    /// <summary>
    /// The same for a part of a body, which stays as it is until the task ends. Where it <paramref name="isLarge"/>,
    /// the MD5 sum is another thread's work: it takes longest.
    /// </summary>
    public Task AppendAsync(ReadOnlyMemory<byte> bytes, bool isLarge)
    {
        if (!isLarge)
        {
            Append(bytes.Span);
            return Task.CompletedTask;
        }
        if (_begun)
        {
            _summing = _summing.ContinueWith((_, _) => _md5.AppendData(bytes.Span), null, TaskScheduler.Default);
        }
        else
        {
            _begun = true;
            int own = Math.Min(FirstBytes, bytes.Length);
            lock (_first)
            {
                _summing = Task.Run(() =>
                {
                    lock (_first)
                        _md5.AppendData(bytes.Span[own..]);
                });
                _md5.AppendData(bytes.Span[..own]);
            }
        }
        _sha256?.AppendData(bytes.Span);
        _checksum?.Append(bytes.Span);
        return _summing;
    }

    /// <summary>Compares.</summary>
    public void End(Payload payload)
    {
        (Md5, byte[] sha256) = (_md5.GetHashAndReset(), _sha256?.GetHashAndReset() ?? []);
        if (_saidMd5 is not null && !Md5.AsSpan().SequenceEqual(_saidMd5))
            throw new S3Error(400, "BadDigest", "The MD5 digest of the body does not match Content-MD5.");
        if (
            _saidSha256 is not null
            && !Convert.ToHexString(sha256).Equals(_saidSha256, StringComparison.OrdinalIgnoreCase)
        )
            throw new S3Error(
                400,
                "XAmzContentSHA256Mismatch",
                "The SHA-256 hash of the body does not match x-amz-content-sha256."
            );
        if (_checksum is null)
            return;
        string found = _checksum.End();
        string? said = _said ?? payload.Trailers.GetValueOrDefault(BodyChecksum.Header(_algorithm!));
        if (said is null && _isTrailerAnnounced && payload is ChunkedPayload)
            throw new S3Error(400, "MalformedTrailerError", "The checksum that x-amz-trailer names is missing.");
        if (said is not null && said != found)
            throw new S3Error(400, "BadDigest", $"The body's {_algorithm} is {found}, not {said}.");
        Other = $"{_algorithm}:{found}";
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _md5.Dispose();
        _sha256?.Dispose();
        _checksum?.Dispose();
    }

    private static S3Error SeveralChecksums() =>
        S3Error.InvalidRequest("A request can have only one x-amz-checksum- value.");
}
