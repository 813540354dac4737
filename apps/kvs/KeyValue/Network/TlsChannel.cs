using System.Net.Security;
using System.Runtime.InteropServices;
using System.Threading.Tasks.Sources;
using Rum.FastPath.Linux;

namespace Rum.KeyValue.Network;

/// <summary>
/// TLS over a <see cref="ClientSocket"/>, with the same rules for its callers. A read of <see cref="SslStream"/> that
/// lacks bytes stays pending, and goes on in the thread that next serves the connection.
/// </summary>
internal sealed unsafe class TlsChannel : IDisposable
{
    private readonly Wire _wire;
    private readonly SslStream _tls;
    private readonly SslServerAuthenticationOptions _options;

    // The handshake, or the wait for decrypted bytes. Null: neither has begun.
    private Task? _step;
    private bool _isOpen;

    public TlsChannel(ClientSocket socket, SslServerAuthenticationOptions options)
    {
        (_wire, _options) = (new Wire(socket), options);
        _tls = new SslStream(_wire);
    }

    /// <summary>Whether bytes or the end of the stream are there without a further event of the socket.</summary>
    public bool HasReceived => _step is not { IsCompleted: false };

    /// <summary>As recv, without waiting. Throws if the client does not speak TLS.</summary>
    public int Receive(byte* to, int room)
    {
        int done = 0;
        while (done < room && TryStep())
        {
            Task step = _step!;
            // An end or a failure is reported after the bytes before it.
            if (done > 0 && !step.IsCompletedSuccessfully)
                return done;
            step.GetAwaiter().GetResult();
            int read = _isOpen ? _tls.Read(new Span<byte>(to + done, room - done)) : 0;
            if (_isOpen && read == 0)
                return done;
            (done, _isOpen, _step) = (done + read, true, null);
        }
        Marshal.SetLastPInvokeError(Errno.EAGAIN);
        return done > 0 ? done : -1;
    }

    /// <summary>As <see cref="ClientSocket.Send"/>.</summary>
    public bool Send(ReadOnlySpan<byte> bytes, bool isReply)
    {
        _wire.IsReply = isReply;
        try
        {
            _tls.Write(bytes);
        }
        catch (IOException)
        {
            return false;
        }
        return !_wire.HasFailed;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _tls.Dispose();
        _wire.Dispose();
    }

    // False: the step waits for bytes that the socket does not have.
    private bool TryStep()
    {
        _step ??= _isOpen ? _tls.ReadAsync(Memory<byte>.Empty).AsTask() : _tls.AuthenticateAsServerAsync(_options);
        // Continuations run in the thread that resumes them, though nothing promises it.
        for (SpinWait spin = default; !_step.IsCompleted; )
        {
            if (!_wire.IsPending)
                spin.SpinOnce();
            else if (!_wire.TryResume())
                return false;
        }
        return true;
    }

    private sealed class Wire(ClientSocket socket) : Stream, IValueTaskSource<int>
    {
        private ManualResetValueTaskSourceCore<int> _read;
        private Memory<byte> _buffer;
        private volatile bool _isPending;

        public bool IsPending => _isPending;

        public bool IsReply { get; set; } = true;

        public bool HasFailed { get; private set; }

        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override bool CanSeek => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        // False: nothing has come. A failed socket reads as its end.
        public bool TryResume()
        {
            int received;
            do
            {
                fixed (byte* to = _buffer.Span)
                    received = socket.Receive(to, _buffer.Length);
            } while (received < 0 && Marshal.GetLastPInvokeError() == Errno.EINTR);
            if (received < 0 && Marshal.GetLastPInvokeError() == Errno.EAGAIN)
                return false;
            (_buffer, _isPending) = (default, false);
            _read.SetResult(Math.Max(received, 0));
            return true;
        }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (buffer.IsEmpty)
                return default;
            _read.Reset();
            (_buffer, _isPending) = (buffer, true);
            return new(this, _read.Version);
        }

        // Only at the end of the stream does SslStream read without having found bytes first.
        public override int Read(byte[] buffer, int offset, int count) => 0;

        public override void Write(ReadOnlySpan<byte> buffer) => HasFailed = HasFailed || !socket.Send(buffer, IsReply);

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            Write(buffer.Span);
            return default;
        }

        public override void Flush() { }

        public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public int GetResult(short token) => _read.GetResult(token);

        public ValueTaskSourceStatus GetStatus(short token) => _read.GetStatus(token);

        public void OnCompleted(
            Action<object?> continuation,
            object? state,
            short token,
            ValueTaskSourceOnCompletedFlags flags
        ) => _read.OnCompleted(continuation, state, token, flags);
    }
}
