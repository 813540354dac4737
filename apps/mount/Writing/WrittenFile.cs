using Rum.Core;
using Rum.FastPath.Linux;

namespace Rum.Mount;

/// <summary>
/// A file that is open for writing. A write that continues the last one is answered before it is stored, and small ones
/// are gathered. Invariant: bytes that a program has stored are on the silos or on their way there, in the buffer, in
/// the kernel's cache as a changed page of a mapping, or in the failed ranges. So no read returns older ones. Any
/// thread.
/// </summary>
/// <param name="timeout">How long a mapping's changes wait for capacity; zero for no limit.</param>
internal sealed class WrittenFile(FileNode node, WriteBuffers buffers, TimeSpan timeout)
{
    /// <summary>The largest length of a file, 32 PiB.</summary>
    public const long BytesMax = 1L << 55;

    private const int GatheredBytesMax = WriteBuffers.Bytes / 4;
    private const int LateWritesMax = 3;

    private readonly object _gate = new();
    private readonly FailedRanges _failed = new();
    private readonly CapacityWait _capacity = new(node, timeout);
    private byte[]? _buffer; // has the bytes from _start to _next
    private long _start,
        _next,
        _writtenNs;
    private int _lateWrites, // all before _next, so no two overlap
        _draining,
        _errno;

    /// <summary>Writes that failed after they had been accepted.</summary>
    public int Failures { get; private set; }

    /// <summary>Guarded by the tree.</summary>
    public int Openings { get; set; }

    /// <summary>Lookups that the kernel has forgotten, and that keep the failed ranges. Guarded by the tree.</summary>
    public long KeptLookups { get; set; }

    public bool HasFailedRanges => !_failed.IsEmpty;

    public FileFacts Describe()
    {
        lock (_gate)
        {
            FileFacts facts = node.Describe();
            if (_buffer is null && _lateWrites == 0)
                return facts;
            facts.StoredBytes += Math.Max(0, _next - facts.Length);
            facts.Length = Math.Max(facts.Length, _next);
            facts.Stamps.ModifiedNs = facts.Stamps.ChangedNs = _writtenNs;
            return facts;
        }
    }

    public int Read(long offset, Span<byte> to)
    {
        lock (_gate)
        {
            if (_lateWrites > 0 || offset + to.Length > _start)
                Drain();
        }
        int read = node.Read(offset, to);
        lock (_gate)
            return _failed.Overlaps(offset, offset + read) ? throw new FileError(Errno.EIO) : read;
    }

    /// <summary>For <c>write</c>, which can fail. The caller answers, and then calls <see cref="Finish"/>.</summary>
    public LateWrite Accept(Opening opening, long offset, ReadOnlySpan<byte> from)
    {
        if (offset > BytesMax - from.Length)
            throw new FileError(Errno.EFBIG);
        lock (_gate)
        {
            while (_lateWrites == LateWritesMax || _draining > 0)
                Monitor.Wait(_gate);
            bool continues = offset == _next,
                isSmall = from.Length < GatheredBytesMax;
            if (!continues || (!isSmall && _buffer is not null))
                Drain();
            ThrowIfFailed(opening);
            LateWrite late = default;
            if (!continues)
                WriteThrough(offset, from);
            else if (!isSmall || !TryGather(from, ref late))
                late = new(offset, from, null);
            _lateWrites += late.Bytes.IsEmpty ? 0 : 1;
            (_next, _writtenNs) = (offset + from.Length, FileStamps.NsOf(DateTime.UtcNow));
            return late;
        }
    }

    public void Finish(LateWrite late)
    {
        if (late.Bytes.IsEmpty)
            return;
        Send(late);
        lock (_gate)
        {
            RestoreTime();
            _lateWrites--;
            Monitor.PulseAll(_gate);
        }
    }

    /// <summary>For the changes of a mapping, whose program cannot be told. The kernel drops them either way.</summary>
    public void WriteBack(long offset, ReadOnlySpan<byte> from)
    {
        Store();
        try
        {
            _capacity.Write(offset, from);
            lock (_gate)
                _failed.Remove(offset, offset + from.Length);
        }
        catch (RumException)
        {
            lock (_gate)
                _failed.Add(offset, offset + from.Length);
            throw;
        }
    }

    /// <summary>Stores what was accepted. A failure is reported to each opening at its next call.</summary>
    public void Store()
    {
        lock (_gate)
            Drain();
    }

    /// <summary>Stores all, for <c>fsync</c>.</summary>
    public void Sync(Opening? opening, bool withStamps)
    {
        lock (_gate)
        {
            opening ??= new(this);
            Drain();
            node.Flush(withStamps);
            ThrowIfFailed(opening);
        }
    }

    /// <summary>
    /// Stores all, for <c>close</c>. That may be of a copy of the descriptor in a child, which ignores the result, so a
    /// failure is reported again.
    /// </summary>
    public void Close(Opening opening)
    {
        lock (_gate)
        {
            Drain();
            node.Tidy();
            if (opening.FailuresSeen != Failures)
                throw new FileError(_errno);
        }
    }

    public void SetLength(long length)
    {
        lock (_gate)
        {
            Drain();
            node.SetLength(length);
            _failed.Remove(length, long.MaxValue);
            _next = 0;
        }
    }

    public void Discard(long offset, long length)
    {
        lock (_gate)
        {
            Drain();
            node.Discard(offset, length);
            _failed.Remove(offset, offset + length);
        }
    }

    private void ThrowIfFailed(Opening opening)
    {
        if (opening.FailuresSeen == Failures)
            return;
        opening.FailuresSeen = Failures;
        throw new FileError(_errno);
    }

    // Invariant: the buffer has room for one more small write. False: there is no buffer.
    private bool TryGather(ReadOnlySpan<byte> from, scoped ref LateWrite full)
    {
        if (_buffer is null)
            (_buffer, _start) = (buffers.TryTake(), _next);
        if (_buffer is null)
            return false;
        from.CopyTo(_buffer.AsSpan((int)(_next - _start)));
        _next += from.Length;
        if (_next - _start > WriteBuffers.Bytes - GatheredBytesMax)
            full = TakeBuffer();
        return true;
    }

    private LateWrite TakeBuffer()
    {
        byte[] buffer = _buffer!;
        _buffer = null;
        return new(_start, buffer.AsSpan(0, (int)(_next - _start)), buffer);
    }

    // No write is accepted meanwhile, so that a stream of them cannot hold this up.
    private void Drain()
    {
        _draining++;
        while (_lateWrites > 0)
            Monitor.Wait(_gate);
        if (--_draining == 0)
            Monitor.PulseAll(_gate);
        if (_buffer is null)
            return;
        Send(TakeBuffer());
        RestoreTime();
    }

    private void Send(LateWrite late)
    {
        try
        {
            WriteThrough(late.Offset, late.Bytes);
        }
        catch (Exception failure)
        {
            int errno = FileError.Report(failure);
            lock (_gate)
            {
                _failed.Add(late.Offset, late.Offset + late.Bytes.Length);
                (_errno, Failures) = (errno, Failures + 1);
            }
        }
        if (late.Buffer is not null)
            buffers.Give(late.Buffer);
    }

    // The library has noted when it got the bytes, but stat may have shown when they were accepted.
    private void RestoreTime() =>
        FileError.Try(() =>
            node.Set(FileChanges.Modified | FileChanges.Lazily, new() { Stamps = FileStamps.At(_writtenNs) })
        );

    private void WriteThrough(long offset, ReadOnlySpan<byte> from)
    {
        try
        {
            node.Write(offset, from);
        }
        catch (OutOfRemoteMemoryException)
        {
            // A part of it may lie beyond the end, and would show when the file grows.
            node.Tidy();
            throw;
        }
        lock (_gate)
            _failed.Remove(offset, offset + from.Length);
    }
}
