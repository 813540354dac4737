using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Native;
using Rum.Session;

namespace Rum;

// Copies in and out. Resident pages are copied at once by the calling thread. Others are first made resident by a wait
// thread, which never sees the caller's buffer: so a cancelled call can end at once, although its pages still come.
public sealed partial class RumSegment
{
    // Pinned at once on behalf of one copy: large enough to fetch many pages in one go, small enough that 64 such calls
    // fit a small cache.
    private const int CopyChunk = 64 * 1024;
    private const int BudgetRetryMs = 5;
    private const int BudgetRetries = 2_000;

    // Single local values bypass the gate, so a shrink and a writer's disposal also end this view.
    private volatile ValueView? _view;

    /// <summary>
    /// Copies out of the segment. Completes synchronously when the pages are resident; else it waits without holding up
    /// the garbage collector.
    /// </summary>
    /// <exception cref="RumUnavailableException">A page could not be had within the fault time-out.</exception>
    /// <exception cref="ShardLostException">No replica of a page is left.</exception>
    public ValueTask ReadAsync(long offset, Memory<byte> to, CancellationToken cancellationToken = default) =>
        ReadAsync<byte>(offset, to, cancellationToken);

    /// <summary>Copies values out of the segment; <paramref name="offset"/> in bytes.</summary>
    public ValueTask ReadAsync<T>(long offset, Memory<T> to, CancellationToken cancellationToken = default)
        where T : unmanaged => BeginCopy(offset, to, write: false, cancellationToken);

    /// <summary>
    /// Copies into the segment. Completes synchronously when the pages are resident; else it waits without holding up
    /// the garbage collector.
    /// </summary>
    /// <exception cref="SegmentReadOnlyException">It is open for reading.</exception>
    /// <exception cref="RumUnavailableException">A page could not be had within the fault time-out.</exception>
    public ValueTask WriteAsync(
        long offset,
        ReadOnlyMemory<byte> from,
        CancellationToken cancellationToken = default
    ) => WriteAsync<byte>(offset, from, cancellationToken);

    /// <summary>Copies values into the segment; <paramref name="offset"/> in bytes.</summary>
    public ValueTask WriteAsync<T>(long offset, ReadOnlyMemory<T> from, CancellationToken cancellationToken = default)
        where T : unmanaged => BeginCopy(offset, MemoryMarshal.AsMemory(from), write: true, cancellationToken);

    /// <summary>
    /// Copies out of the segment, blocking this thread while pages are absent; the garbage collector runs on.
    /// </summary>
    public void Read(long offset, Span<byte> to)
    {
        UseGate gate = Enter(offset, to.Length);
        try
        {
            RumErrors.ThrowOnFailure(Calls.Read(_address + (nint)offset, to));
        }
        finally
        {
            gate.Exit();
        }
    }

    /// <summary>
    /// Copies into the segment, blocking this thread while pages are absent; the garbage collector runs on.
    /// </summary>
    public void Write(long offset, ReadOnlySpan<byte> from)
    {
        CheckWritable();
        UseGate gate = Enter(offset, from.Length);
        try
        {
            RumErrors.ThrowOnFailure(Calls.Write(_address + (nint)offset, from));
        }
        finally
        {
            gate.Exit();
        }
    }

    /// <summary>Reads one value; as <see cref="Read(long, Span{byte})"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public T Read<T>(long offset)
        where T : unmanaged
    {
        T value = default;
        if (!TryCopyLocal(offset, ref value, write: false))
            Read(offset, MemoryMarshal.AsBytes(new Span<T>(ref value)));
        return value;
    }

    /// <summary>Writes one value; as <see cref="Write(long, ReadOnlySpan{byte})"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Write<T>(long offset, T value)
        where T : unmanaged
    {
        if (Access == RumAccess.Read || !TryCopyLocal(offset, ref value, write: true))
            Write(offset, MemoryMarshal.AsBytes(new ReadOnlySpan<T>(in value)));
    }

    /// <summary>
    /// A seekable stream with a position of its own. It has no buffer, grows only by <see cref="Stream.SetLength"/>,
    /// and leaves the segment open when it is disposed.
    /// </summary>
    public Stream AsStream()
    {
        CheckOpen();
        return new SegmentStream(this);
    }

    /// <summary>
    /// The bytes themselves. An access to a page that isn't resident is a page fault in managed code: it holds up every
    /// garbage collection of the process, and with it every thread, until the page is there. Not checked against
    /// disposal: using it afterwards ends the process.
    /// </summary>
    /// <exception cref="RumConfigurationException">This process runs a silo; the range is not pinned.</exception>
    public Span<byte> DangerousGetSpan(long offset, int length)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(length);
        UseGate gate = Enter(offset, length);
        nint address = _address + (nint)offset;
        gate.Exit();
        return NativeMemoryView.Bytes(PlainLoads.Checked(address, length), length);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TryCopyLocal<T>(long offset, ref T value, bool write)
        where T : unmanaged
    {
        // The view is read first: one that was opened after a shrink then comes with the new length.
        ValueView? view = _view;
        if (_closed || offset < 0 || offset > Length - Unsafe.SizeOf<T>())
            return false;
        ValueCopy result = view is null ? ValueCopy.Expired : view.Copy(offset, ref value, write);
        if (result == ValueCopy.Expired)
            OpenView();
        return result == ValueCopy.Copied;
    }

    private void OpenView()
    {
        UseGate gate = Enter();
        _view = ValueView.Open(_address);
        gate.Exit();
    }

    // After the gate has drained.
    private void EndView()
    {
        if (_view is not null)
            LibRum.rum_client_end_views(_address);
    }

    private ValueTask BeginCopy<T>(long offset, Memory<T> buffer, bool write, CancellationToken cancellationToken)
        where T : unmanaged
    {
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled(cancellationToken);
        if (write)
            CheckWritable();
        long bytes = (long)buffer.Length * Unsafe.SizeOf<T>();
        try
        {
            if (bytes > CopyChunk)
                Enter(offset, bytes).Exit();
            else if (TryCopy(offset, MemoryMarshal.AsBytes(buffer.Span), write))
                return default;
        }
        catch (RumException failure)
        {
            return ValueTask.FromException(failure);
        }
        return CopyAsync(offset, buffer, bytes, write, cancellationToken);
    }

    private async ValueTask CopyAsync<T>(
        long offset,
        Memory<T> buffer,
        long bytes,
        bool write,
        CancellationToken cancellationToken
    )
        where T : unmanaged
    {
        for (long done = 0; done < bytes; )
        {
            long at = offset + done;
            int chunk = (int)Math.Min(bytes - done, CopyChunk - (at & (Layout.PageSize - 1)));
            if (!TryCopy(at, Part(buffer, done, chunk), write))
            {
                // Until the hold has ended, so that the range is not cut off with it.
                UseGate gate = Enter(at, chunk);
                int held = 0;
                try
                {
                    held = chunk = await FetchAsync(at, chunk, cancellationToken).ConfigureAwait(false);
                    // A refresh is waiting for this hold to end.
                    if (!TryCopy(at, Part(buffer, done, chunk), write))
                        chunk = 0;
                }
                finally
                {
                    if (held > 0)
                        _ = LibRum.rum_client_end_hold(_address + (nint)at, held);
                    gate.Exit();
                }
            }

            done += chunk;
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>False: a page is absent, and nothing was copied.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TryCopy(long offset, Span<byte> bytes, bool write)
    {
        UseGate gate = Enter(offset, bytes.Length);
        nint address = _address + (nint)offset;
        return Leave(gate, write ? Calls.TryWrite(address, bytes) : Calls.TryRead(address, bytes));
    }

    /// <summary>
    /// Holds up to <paramref name="length"/> bytes on a wait thread and returns how many. Where the pins of others
    /// leave no room for all, it takes a page, and waits for that one: transient pins go by themselves, and the
    /// caller's own leave room by their budget.
    /// </summary>
    private async ValueTask<int> FetchAsync(long offset, int length, CancellationToken cancellationToken)
    {
        for (int attempt = 0; ; attempt++)
        {
            try
            {
                await _session
                    .Waiters.RunAsync(
                        new RangeCall(Enter(offset, length), SegmentOperation.Hold, _address + (nint)offset, length),
                        cancellationToken
                    )
                    .ConfigureAwait(false);
                return length;
            }
            catch (PinBudgetExceededException) when (attempt < BudgetRetries)
            {
                int within = Layout.PageSize - (int)(offset & (Layout.PageSize - 1));
                if (length > within)
                    length = within;
                else
                    await Task.Delay(BudgetRetryMs, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// A part of a buffer by its bytes; they may be more than a span of bytes can count, so whole values are cut out
    /// first.
    /// </summary>
    private static Span<byte> Part<T>(Memory<T> buffer, long done, int count)
        where T : unmanaged
    {
        int size = Unsafe.SizeOf<T>();
        int first = (int)(done / size),
            within = (int)(done % size);
        int values = (within + count + size - 1) / size;
        return MemoryMarshal.AsBytes(buffer.Span.Slice(first, values)).Slice(within, count);
    }

    /// <summary>Leaves the gate after a call that does not wait. False: a page is absent.</summary>
    private static bool Leave(UseGate gate, int code)
    {
        gate.Exit();
        return code is 0 or Calls.Absent ? code == 0 : throw RumErrors.LastFailure(code);
    }

    internal void CheckWritable()
    {
        if (Access == RumAccess.Read)
            throw RumErrors.Create(RumError.ReadOnly, $"{Title} is open read-only.");
    }
}
