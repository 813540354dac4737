namespace Rum;

/// <summary>See <see cref="RumSegment.AsStream"/>.</summary>
internal sealed class SegmentStream(RumSegment segment) : Stream
{
    private bool _isDisposed;

    public override bool CanRead => !_isDisposed;

    public override bool CanSeek => !_isDisposed;

    public override bool CanWrite => !_isDisposed && segment.Access == RumAccess.Write;

    public override long Length => Segment.Length;

    public override long Position
    {
        get;
        set
        {
            ArgumentOutOfRangeException.ThrowIfNegative(value);
            field = value;
        }
    }

    private RumSegment Segment => _isDisposed ? throw new ObjectDisposedException(nameof(Stream)) : segment;

    public override long Seek(long offset, SeekOrigin origin)
    {
        long target = origin switch
        {
            SeekOrigin.Begin => offset,
            SeekOrigin.Current => Position + offset,
            SeekOrigin.End => Length + offset,
            _ => throw new ArgumentOutOfRangeException(nameof(origin)),
        };
        return Position = target >= 0 ? target : throw new IOException("That position is before the stream's start.");
    }

    public override void SetLength(long value)
    {
        CheckWritable(0);
        segment.ResizeAsync(value).AsTask().GetAwaiter().GetResult();
        Position = Math.Min(Position, value);
    }

    public override int Read(Span<byte> buffer)
    {
        int count = Available(buffer.Length);
        if (count > 0)
            segment.Read(Position, buffer[..count]);
        Position += count;
        return count;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int count = Available(buffer.Length);
        if (count > 0)
            await segment.ReadAsync(Position, buffer[..count], cancellationToken).ConfigureAwait(false);
        Position += count;
        return count;
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        CheckWritable(buffer.Length);
        if (!buffer.IsEmpty)
            segment.Write(Position, buffer);
        Position += buffer.Length;
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        CheckWritable(buffer.Length);
        if (!buffer.IsEmpty)
            await segment.WriteAsync(Position, buffer, cancellationToken).ConfigureAwait(false);
        Position += buffer.Length;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Flush() => FlushAsync(CancellationToken.None).GetAwaiter().GetResult();

    public override Task FlushAsync(CancellationToken cancellationToken) =>
        Segment.Access == RumAccess.Write ? segment.FlushAsync(cancellationToken).AsTask() : Task.CompletedTask;

    protected override void Dispose(bool disposing)
    {
        _isDisposed = true;
        base.Dispose(disposing);
    }

    private int Available(int wanted) => (int)Math.Clamp(Length - Position, 0, wanted);

    private void CheckWritable(int bytes)
    {
        if (Segment.Access == RumAccess.Read)
            throw new NotSupportedException($"{segment.Title} is open read-only.");
        if (Available(bytes) < bytes)
            throw new NotSupportedException($"The write exceeds the segment's {Length} bytes; call SetLength first.");
    }
}
