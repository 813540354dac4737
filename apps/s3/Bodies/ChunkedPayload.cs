using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Security.Cryptography;
using System.Text;
using Rum.S3.Http;
using Rum.S3.Signing;

namespace Rum.S3.Bodies;

/// <summary>
/// A body in chunks of AWS' own kind ("aws-chunked"), each with its signature, or none, and headers behind the last.
/// docs.aws.amazon.com/AmazonS3/latest/API/sigv4-streaming.html, .../sigv4-streaming-trailers.html.
/// </summary>
internal sealed class ChunkedPayload(PipeReader body, long length, SignatureChain? chain) : Payload, IDisposable
{
    private const int LineMax = 8192,
        ChunkMax = 1 << 30;
    private const string Signature = ";chunk-signature=",
        TrailerSignature = "x-amz-trailer-signature";

    private readonly IncrementalHash? _hash = chain is null
        ? null
        : IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private string _signature = "";
    private int _chunkLeft;
    private long _read;
    private bool _ended;

    /// <inheritdoc/>
    public override long Length => length;

    /// <inheritdoc/>
    public void Dispose() => _hash?.Dispose();

    /// <inheritdoc/>
    public override async ValueTask<int> ReadAsync(Memory<byte> to, CancellationToken cancellation)
    {
        if (_ended || to.IsEmpty)
            return 0;
        if (_chunkLeft == 0 && !await NextAsync(cancellation))
            return 0;
        ReadResult result = await body.ReadAsync(cancellation);
        if (result.Buffer.IsEmpty)
            throw Incomplete();
        int bytes = (int)Math.Min(Math.Min(result.Buffer.Length, _chunkLeft), to.Length);
        ReadOnlySequence<byte> part = result.Buffer.Slice(0, bytes);
        part.CopyTo(to.Span);
        body.AdvanceTo(part.End);
        _hash?.AppendData(to.Span[..bytes]);
        _read += bytes;
        _chunkLeft -= bytes;
        if (_read > length)
            throw S3Error.InvalidRequest($"The body is longer than x-amz-decoded-content-length ({length} bytes).");
        if (_chunkLeft == 0)
        {
            if (await LineAsync(cancellation) != "")
                throw Malformed("a chunk is longer than its declared size");
            CheckChunk();
        }
        return bytes;
    }

    private static S3Error Malformed(string why) =>
        new(400, "InvalidChunkSizeError", $"The chunked body is malformed: {why}.");

    private static S3Error Incomplete() => new(400, "IncompleteBody", "The body is shorter than its declared length.");

    // The next chunk's size; false: it was the last, of none.
    private async ValueTask<bool> NextAsync(CancellationToken cancellation)
    {
        string line = await LineAsync(cancellation);
        int mark = line.IndexOf(';');
        if (
            !int.TryParse(
                mark < 0 ? line : line.AsSpan(0, mark),
                NumberStyles.AllowHexSpecifier,
                CultureInfo.InvariantCulture,
                out _chunkLeft
            ) || _chunkLeft is < 0 or > ChunkMax
        )
            throw Malformed("a chunk size is not a number");
        if (chain is not null)
        {
            if (mark < 0 || !line.AsSpan(mark).StartsWith(Signature))
                throw Malformed("a chunk has no signature");
            _signature = line[(mark + Signature.Length)..];
        }
        if (_chunkLeft > 0)
            return true;
        CheckChunk();
        await TrailersAsync(cancellation);
        if (_read != length)
            throw Incomplete();
        _ended = true;
        return false;
    }

    private void CheckChunk()
    {
        if (chain is null)
            return;
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        _hash!.GetHashAndReset(hash);
        if (!chain.TryPart(hash, _signature))
            throw new S3Error(403, "SignatureDoesNotMatch", "The signature of a chunk does not match.");
    }

    private async ValueTask TrailersAsync(CancellationToken cancellation)
    {
        var signed = new StringBuilder();
        string? signature = null;
        while (await LineAsync(cancellation, mayEnd: true) is { Length: > 0 } line)
        {
            int colon = line.IndexOf(':');
            if (colon <= 0 || signed.Length > LineMax)
                throw Malformed("the data after the last chunk is not a trailer");
            string name = line[..colon].ToLowerInvariant(),
                value = line[(colon + 1)..].Trim();
            if (name == TrailerSignature)
            {
                signature = value;
                continue;
            }
            signed.Append(name).Append(':').Append(value).Append('\n');
            Trailers[name] = value;
        }
        if (
            chain is not null
            && signed.Length > 0
            && (signature is null || !chain.TryTrailer(signed.ToString(), signature))
        )
            throw new S3Error(403, "SignatureDoesNotMatch", "The signature of the trailers does not match.");
    }

    private async ValueTask<string> LineAsync(CancellationToken cancellation, bool mayEnd = false)
    {
        while (true)
        {
            ReadResult result = await body.ReadAsync(cancellation);
            if (result.Buffer.PositionOf((byte)'\n') is { } end)
            {
                string line = Encoding.Latin1.GetString(result.Buffer.Slice(0, end)).TrimEnd('\r');
                body.AdvanceTo(result.Buffer.GetPosition(1, end));
                return line;
            }
            bool ended = result.IsCompleted;
            long bytes = result.Buffer.Length;
            body.AdvanceTo(result.Buffer.Start, result.Buffer.End);
            if (ended)
                return mayEnd && bytes == 0 ? "" : throw Incomplete();
            if (bytes > LineMax)
                throw Malformed("a line is not terminated");
        }
    }
}
