using Rum.Core;
using Rum.Native;
using Rum.Session;

namespace Rum;

/// <summary>
/// A file of a <see cref="RumDirectory"/>. All members may be called from any thread, and many operations may be under
/// way. Whole pages of 4,096 bytes at their multiples are fastest. Of writes that overlap in time either may win, page
/// by page; bytes beside them are never touched.
/// </summary>
public sealed class RumFile : IAsyncDisposable
{
    private readonly ClientSession _session;
    private readonly nint _handle;
    private readonly UseGate _gate = new();
    private readonly Disposal _disposal = new();

    internal RumFile(ClientSession session, nint handle, string name) =>
        (_session, _handle, Name) = (session, handle, name);

    /// <summary>Its name.</summary>
    public string Name { get; }

    /// <summary>Bytes, those of all writes that have ended.</summary>
    public long Length
    {
        get
        {
            Enter();
            long length = LibRum.rum_file_length(_handle);
            _gate.Exit();
            if (length < 0)
                RumErrors.Throw((RumError)(-length));
            return length;
        }
    }

    /// <summary>
    /// Reads; returns how many bytes, fewer only at the file's end, 0 beyond it. Often ends at once. Cancellation is
    /// looked at before it begins.
    /// </summary>
    public ValueTask<int> ReadAsync(long offset, Memory<byte> to, CancellationToken cancellationToken = default)
    {
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<int>(cancellationToken);
        Enter();
        return FileCall.Read(_gate, _handle, offset, to);
    }

    /// <summary>
    /// Writes; when it has ended the bytes are on the silos, all copies of them. Cancellation is looked at before it
    /// begins.
    /// </summary>
    /// <exception cref="OutOfRemoteMemoryException">A silo is full. A part may be written; the call can be repeated
    /// when there is room.</exception>
    public ValueTask WriteAsync(long offset, ReadOnlyMemory<byte> from, CancellationToken cancellationToken = default)
    {
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled(cancellationToken);
        Enter();
        return FileCall.Write(_gate, _handle, offset, from);
    }

    /// <summary>
    /// For buffers that the caller keeps in place, local memory, until <paramref name="done"/> was called. May be
    /// called out of a completion.
    /// </summary>
    public void Read(long offset, nint to, int length, RumFileCompletion done, object? state) =>
        Start(offset, to, length, write: false, done, state);

    /// <summary>The same for writing.</summary>
    public void Write(long offset, nint from, int length, RumFileCompletion done, object? state) =>
        Start(offset, from, length, write: true, done, state);

    /// <summary>The same for a caller that has nothing else to do meanwhile. It polls briefly for the answer.</summary>
    internal void WriteAwaited(long offset, nint from, int length, RumFileCompletion done, object? state) =>
        Start(offset, from, length, write: true, done, state, isAwaited: true);

    /// <summary>
    /// Puts the length of what was written on the silos, too, exactly. After the end of a program that didn't, a file
    /// is as long as its last byte that isn't zero, but no shorter than it was flushed.
    /// </summary>
    public ValueTask FlushAsync(CancellationToken cancellationToken = default) =>
        CallAsync("flush file", () => LibRum.rum_file_flush(_handle), cancellationToken);

    /// <summary>The same for who has to wait: on the calling thread, so that it depends on no other one.</summary>
    internal void Flush() => Call(LibRum.rum_file_flush(Entered()));

    /// <summary>Makes it longer, by zeros, or shorter.</summary>
    public ValueTask SetLengthAsync(long length, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(length);
        return CallAsync("resize file", () => LibRum.rum_file_set_length(_handle, (ulong)length), cancellationToken);
    }

    /// <summary>The same for who has to wait.</summary>
    internal void SetLength(long length) => Call(LibRum.rum_file_set_length(Entered(), (ulong)length));

    /// <summary>Makes a range zeros; whole pages of it take no room at the silos any more. The length stays.</summary>
    public ValueTask DiscardAsync(long offset, long length, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        ArgumentOutOfRangeException.ThrowIfNegative(length);
        return CallAsync(
            "discard",
            () => LibRum.rum_file_discard(_handle, (ulong)offset, (ulong)length),
            cancellationToken
        );
    }

    /// <summary>Waits for what is under way, and stores the length.</summary>
    public ValueTask DisposeAsync() => _session.AwaitAsync(_disposal.RunAsync(CloseAsync));

    private async Task CloseAsync()
    {
        _gate.Close();
        await _gate.Drained.ConfigureAwait(false);
        try
        {
            await _session
                .Waiters.RunAsync(new ControlCall(() => LibRum.rum_file_close(_handle)), CancellationToken.None)
                .ConfigureAwait(false);
        }
        catch (RumException) when (_session.IsEnding)
        {
            // Its directory was closed with its client, which has reported what that lost.
        }
    }

    // Every RumException goes to the completion.
    private void Start(
        long offset,
        nint buffer,
        int length,
        bool write,
        RumFileCompletion done,
        object? state,
        bool isAwaited = false
    )
    {
        ArgumentNullException.ThrowIfNull(done);
        if (_session.IsExpired)
        {
            done(state, 0, ClientSession.Expired($"The file '{Name}'"));
            return;
        }
        EnterGate();
        FileCall.Start(_gate, _handle, offset, buffer, length, write, done, state, isAwaited);
    }

    private nint Entered()
    {
        Enter();
        return _handle;
    }

    private void Call(int code)
    {
        _gate.Exit();
        if (code != 0)
            throw RumErrors.LastFailure(code);
    }

    private async ValueTask CallAsync(string name, Func<int> call, CancellationToken cancellationToken)
    {
        Enter();
        // The call may outlive a cancelled wait, and the file must outlive the call.
        await _session.ControlAsync(name, call, null, cancellationToken, _gate).ConfigureAwait(false);
    }

    private void Enter()
    {
        if (_session.IsExpired)
            throw ClientSession.Expired($"The file '{Name}'");
        ObjectDisposedException.ThrowIf(_session.HasEnded, typeof(RumClient));
        EnterGate();
    }

    private void EnterGate()
    {
        if (!_gate.TryEnter())
            throw new ObjectDisposedException(nameof(RumFile), $"The file '{Name}' was disposed.");
    }
}
