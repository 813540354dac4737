using Rum.Core;
using Rum.FastPath.Linux;

namespace Rum.Mount;

/// <summary>
/// A file that is open for writing. Small writes that follow each other are gathered, and go to the silos together.
/// Invariant: bytes that a program has stored are on the silos, in the buffer, in the kernel's cache as a changed page
/// of a mapping, or in the failed ranges. So no read returns older ones. Any thread.
/// </summary>
/// <param name="timeout">How long a mapping's changes wait for capacity; zero for no limit.</param>
internal sealed class WrittenFile(FileNode node, WriteBuffers buffers, TimeSpan timeout)
{
    /// <summary>The largest length of a file, 32 PiB.</summary>
    public const long BytesMax = 1L << 55;

    private const int GatheredBytesMax = WriteBuffers.Bytes / 4;

    // A file without a name cannot be deleted to make room, and a process cannot exit while its write-back waits.
    private static readonly TimeSpan s_unnamedTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly FailedRanges _failed = new();
    private byte[]? _buffer; // has the bytes from _start to _next
    private long _start,
        _next,
        _writtenNs,
        _fullSinceMs;
    private int _errno;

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
            if (_buffer is null)
                return facts;
            facts.Length = Math.Max(facts.Length, _next);
            facts.StoredBytes = Math.Max(facts.StoredBytes, _next - _start + Layout.PageSize - 1);
            facts.Stamps.ModifiedNs = facts.Stamps.ChangedNs = _writtenNs;
            return facts;
        }
    }

    public int Read(long offset, Span<byte> to)
    {
        lock (_gate)
        {
            if (offset + to.Length > _start)
                Drain();
        }
        int read = node.Read(offset, to);
        lock (_gate)
            return _failed.Overlaps(offset, offset + read) ? throw new FileError(Errno.EIO) : read;
    }

    /// <summary>For <c>write</c>, which can fail.</summary>
    public void Write(Opening opening, long offset, ReadOnlySpan<byte> from)
    {
        if (offset > BytesMax - from.Length)
            throw new FileError(Errno.EFBIG);
        lock (_gate)
        {
            bool gathers = offset == _next && from.Length < GatheredBytesMax;
            if (!gathers || _next - _start + from.Length > WriteBuffers.Bytes)
                Drain();
            ThrowIfFailed(opening);
            if (gathers && _buffer is null && (_buffer = buffers.TryTake()) is not null)
                _start = offset;
            if (_buffer is null)
                WriteThrough(offset, from);
            else
                from.CopyTo(_buffer.AsSpan((int)(offset - _start)));
            (_next, _writtenNs) = (offset + from.Length, FileStamps.NsOf(DateTime.UtcNow));
        }
    }

    /// <summary>
    /// For the changes of a mapping, whose program cannot be told, and which the kernel drops either way.
    /// </summary>
    public void WriteBack(long offset, ReadOnlySpan<byte> from)
    {
        Store();
        try
        {
            WriteWaiting(offset, from);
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

    /// <summary>Sends what is gathered. A failure is reported to each opening at its next call.</summary>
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
            int before = Failures;
            Drain();
            node.Flush(withStamps);
            ThrowIfFailed(opening ?? new(this) { FailuresSeen = before });
        }
    }

    /// <summary>Stores all, for <c>close</c>.</summary>
    public void Close(Opening opening)
    {
        lock (_gate)
        {
            Drain();
            node.Tidy();
            ThrowIfFailed(opening);
        }
    }

    /// <summary>No program has it open for writing. Where appending has failed, the file is merely shorter.</summary>
    public void ForgetFailedEnd()
    {
        lock (_gate)
            _failed.Remove(node.Describe().Length, long.MaxValue);
    }

    public void SetLength(long length)
    {
        lock (_gate)
        {
            if (_buffer is not null && length <= _start)
                Empty();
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

    private void Drain()
    {
        if (_buffer is null)
            return;
        try
        {
            WriteThrough(_start, _buffer.AsSpan(0, (int)(_next - _start)));
            node.Set(FileChanges.Modified | FileChanges.Lazily, new() { Stamps = FileStamps.At(_writtenNs) });
        }
        catch (RumException failure)
        {
            _failed.Add(_start, _next);
            (_errno, _next) = (FileError.Report(failure), 0);
            Failures++;
        }
        Empty();
    }

    private void Empty()
    {
        buffers.Give(_buffer!);
        _buffer = null;
    }

    private void WriteThrough(long offset, ReadOnlySpan<byte> from)
    {
        try
        {
            node.Write(offset, from);
            _failed.Remove(offset, offset + from.Length);
        }
        catch (OutOfRemoteMemoryException)
        {
            // A part of it may lie beyond the end, and would show when the file grows.
            node.Tidy();
            throw;
        }
    }

    private void WriteWaiting(long offset, ReadOnlySpan<byte> from)
    {
        for (bool hasWaited = false; ; hasWaited = true)
        {
            try
            {
                node.Write(offset, from);
                if (hasWaited)
                    _fullSinceMs = 0;
                return;
            }
            catch (OutOfRemoteMemoryException full)
            {
                Interlocked.CompareExchange(ref _fullSinceMs, Environment.TickCount64, 0);
                TimeSpan limit =
                    timeout > TimeSpan.Zero ? timeout
                    : node.Describe().Links == 0 ? s_unnamedTimeout
                    : TimeSpan.MaxValue;
                if (_fullSinceMs is not 0 and long since && Environment.TickCount64 - since >= limit.TotalMilliseconds)
                    throw;
                MountLog.Warn($"the changes of a mapped file wait for capacity: {full.Message}");
                Thread.Sleep(s_retryPause);
            }
        }
    }
}
