using System.Buffers;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Security.Authentication;
using Garnet.networking;
using Microsoft.Extensions.Logging;
using Rum.FastPath.Linux;
using Rum.KeyValue.Engine;

namespace Rum.KeyValue.Network;

/// <summary>
/// A client's connection, received from and sent to by the thread that serves it. Others only publish messages through
/// it, each with the sender's lock, and end it. Its descriptor is closed by <see cref="Close"/> alone, while nobody
/// sends: its number may be another client's right after.
/// </summary>
internal sealed unsafe class ClientConnection : INetworkHandler, INetworkSender
{
    /// <summary>What it is told of: once for what came, and once for room after a send that found none.</summary>
    public const uint Events = Polling.EPOLLIN | (uint)Polling.POLLOUT | Polling.EPOLLRDHUP | Polling.EPOLLET;

    // Nobody serves it; somebody does, or will; the same, and more came since; it is closed.
    private const int Idle = 0,
        Served = 1,
        ServedAgain = 2,
        Closed = 3;

    // The most that is kept of a partial command's buffer for others.
    private const int PooledMax = 1 << 20;

    // How long a message for a client waits behind replies that the client does not read.
    private const int UnreadMsMax = 5000;

    private static readonly byte[] s_anything = new byte[sizeof(int)];

    private readonly Socket _socket;
    private readonly ClientSocket _bytes;
    private readonly TlsChannel? _tls;
    private readonly Traffic _traffic;
    private readonly IServerHook _server;
    private readonly ServingThreads _threads;
    private readonly Commits _commits;
    private readonly HeldReplies _held = new();
    private readonly ILogger _logger;
    private readonly Lock _sending = new();
    private readonly bool _isLocal;
    private ReplyBlock? _block;
    private IMessageConsumer? _session;

    // A command that isn't whole yet.
    private byte[] _rest = [];
    private int _restLength;
    private int _state,
        _servedBy,
        _ended;
    private bool _isMore;
    private volatile bool _isOver,
        _hungUp,
        _isClosed;

    /// <summary>One that was accepted.</summary>
    public ClientConnection(
        Socket socket,
        SslServerAuthenticationOptions? tls,
        IServerHook server,
        ServingThreads threads,
        Commits commits,
        Traffic traffic,
        ILogger logger
    )
    {
        (_socket, _server, _threads, _traffic, _logger) = (socket, server, threads, traffic, logger);
        _commits = commits;
        Descriptor = (int)socket.SafeHandle.DangerousGetHandle();
        _bytes = new ClientSocket(Descriptor);
        _tls = tls is null ? null : new TlsChannel(_bytes, tls);
        RemoteEndpointName = $"{socket.RemoteEndPoint}";
        LocalEndpointName = $"{socket.LocalEndPoint}";
        _isLocal = socket.RemoteEndPoint is not IPEndPoint peer || IPAddress.IsLoopback(peer.Address);
    }

    /// <summary>Its number among all that there ever were.</summary>
    public ulong Id { get; set; }

    /// <summary>Its socket, to be watched and not to be used.</summary>
    public Socket Socket => _socket;

    /// <summary>Its descriptor.</summary>
    public int Descriptor { get; }

    /// <inheritdoc/>
    public IMessageConsumer Session => _session!;

    /// <inheritdoc/>
    public MaxSizeSettings GetMaxSizeSettings { get; } = new();

    /// <inheritdoc/>
    public string RemoteEndpointName { get; }

    /// <inheritdoc/>
    public string LocalEndpointName { get; }

    /// <summary>Whether the replies that it holds may be sent.</summary>
    public bool MayReply => _commits.MayReply(_held.Commit, _held.Wrote);

    /// <inheritdoc/>
    public bool IsLocalConnection() => _isLocal;

    /// <summary>Takes notice of what epoll tells. True: the caller has somebody serve it.</summary>
    public bool Wants(uint events)
    {
        if ((events & (Polling.EPOLLRDHUP | Polling.EPOLLHUP | Polling.EPOLLERR)) != 0)
            _hungUp = true;
        int state = Volatile.Read(ref _state);
        while (state is Idle or Served)
        {
            int seen = Interlocked.CompareExchange(ref _state, state + 1, state);
            if (seen == state)
                return state == Idle;
            state = seen;
        }
        return false;
    }

    /// <summary>
    /// Receives once, into <see cref="ServingThread.BufferSize"/> bytes of the thread's, and carries out what came.
    /// After <see cref="AfterTurn.Held"/> it only sends the replies.
    /// </summary>
    public AfterTurn Serve(byte* buffer)
    {
        _servedBy = Environment.CurrentManagedThreadId;
        try
        {
            if (_bytes.HasUnsent)
                lock (_sending)
                    if (!_bytes.Flush())
                        _isOver = true;
            if (_held.IsEmpty)
            {
                _held.Wrote = false;
                _isMore = Receive(buffer);
            }
            else
            {
                lock (_sending)
                    ReleaseHeld();
            }
        }
        catch (Exception e) when (_tls is not null && e is AuthenticationException or IOException)
        {
            // A probe of the port connects and leaves.
            if (e is AuthenticationException)
                NetworkLog.NoTls(_logger, RemoteEndpointName, e.GetBaseException().Message);
            _isOver = true;
        }
        // Without room for one client's huge command there may be enough for all else.
        catch (Exception e) when (e is not OutOfMemoryException || _rest.Length >= PooledMax)
        {
            NetworkLog.ConnectionFailed(_logger, RemoteEndpointName, e);
            _isOver = true;
        }
        _servedBy = 0;
        if (!_held.IsEmpty)
            return AfterTurn.Held;
        if (_isOver)
        {
            Close();
            return AfterTurn.Idle;
        }
        if (!_isMore && Interlocked.CompareExchange(ref _state, Idle, Served) == Served)
            return AfterTurn.Idle;
        // What came until now is received from now on.
        Volatile.Write(ref _state, Served);
        return AfterTurn.Ready;
    }

    /// <summary>During a turn: a command may write.</summary>
    public void NoteWrite() => _held.Wrote = true;

    /// <summary>During a turn, between calls of the engine: sends the replies once they are committed.</summary>
    public void SendHeld(bool onlyIfLarge)
    {
        if (onlyIfLarge ? !_held.IsLarge : _held.IsEmpty)
            return;
        // Without the lock: a script that publishes to this client keeps the commit from beginning.
        _commits.Wait(_held.Commit, _held.Wrote);
        lock (_sending)
            ReleaseHeld();
    }

    /// <summary>Closes it. Nobody serves it, or the caller does.</summary>
    public void Close()
    {
        if (Interlocked.Exchange(ref _state, Closed) == Closed)
            return;
        _threads.Remove(this);
        // Who is held up by a client that reads nothing learns of it, and lets go of the lock.
        TryClose();
        lock (_sending)
        {
            _isClosed = true;
            _tls?.Dispose();
            _socket.Dispose();
        }
        _server.DisposeMessageConsumer(this);
        Keep(null, 0);
    }

    /// <inheritdoc/>
    public bool TryClose()
    {
        if (Interlocked.Exchange(ref _ended, 1) != 0)
            return false;
        bool isOpen = false;
        try
        {
            _socket.SafeHandle.DangerousAddRef(ref isOpen);
            // What was sent still arrives. Who serves it receives the end, and closes it.
            _ = Sockets.shutdown(Descriptor, Sockets.SHUT_RDWR);
        }
        catch (ObjectDisposedException)
        {
            // It is closed.
        }
        finally
        {
            if (isOpen)
                _socket.SafeHandle.DangerousRelease();
        }
        return true;
    }

    /// <summary>Ends it when the server does, also where its session waits for something.</summary>
    public void Dispose()
    {
        TryClose();
        _server.DisposeMessageConsumer(this);
    }

    /// <inheritdoc/>
    public void DisposeNetworkSender(bool waitForSendCompletion)
    {
        _isOver = true;
        // Otherwise the turn that sends the replies closes it.
        if (!waitForSendCompletion || _held.IsEmpty)
            TryClose();
    }

    /// <inheritdoc/>
    public void Enter()
    {
        while (!_sending.TryEnter(UnreadMsMax))
            if (_bytes.WaitsForClient)
                Fail($"its replies for {UnreadMsMax / 1000} s while a message waited");
    }

    /// <inheritdoc/>
    public void Exit() => _sending.Exit();

    /// <inheritdoc/>
    public void EnterAndGetResponseObject(out byte* head, out byte* tail)
    {
        Enter();
        GetResponseObject();
        head = _block!.Start;
        tail = _block.End;
    }

    /// <inheritdoc/>
    public void ExitAndReturnResponseObject()
    {
        ReturnResponseObject();
        _sending.Exit();
    }

    /// <inheritdoc/>
    public void GetResponseObject() => _block ??= ReplyBlock.Take();

    /// <inheritdoc/>
    public void ReturnResponseObject()
    {
        _block?.Return();
        _block = null;
    }

    /// <inheritdoc/>
    public byte* GetResponseObjectHead() => _block is { } block ? block.Start : null;

    /// <inheritdoc/>
    public byte* GetResponseObjectTail() => _block is { } block ? block.End : null;

    /// <inheritdoc/>
    public bool SendResponse(int offset, int size)
    {
        if (_block is not { } block)
            return false;
        bool isReply = _servedBy == Environment.CurrentManagedThreadId;
        var bytes = new ReadOnlySpan<byte>(block.Start + offset, size);
        _traffic.Send(size);
        long commit = isReply && _commits.HoldsReplies ? _commits.Needed : 0;
        if (_held.IsEmpty && _commits.MayReply(commit, _held.Wrote))
            Send(bytes, isReply);
        else if (isReply)
            Hold(bytes, commit);
        else if (!_held.TryAddMessage(bytes))
            Fail($"{ClientSocket.MessageBytesMax >> 20} MiB of messages");
        return true;
    }

    /// <inheritdoc/>
    public void SendResponse(byte[] buffer, int offset, int count, object context) => throw new NotSupportedException();

    /// <inheritdoc/>
    public void SendCallback(object context) => throw new NotSupportedException();

    /// <inheritdoc/>
    public void Throttle()
    {
        // Each send waits for itself.
    }

    private void Send(ReadOnlySpan<byte> bytes, bool isReply)
    {
        if (!_isClosed && !(_tls?.Send(bytes, isReply) ?? _bytes.Send(bytes, isReply)))
            Fail(_bytes.Excess);
    }

    private void Hold(ReadOnlySpan<byte> replies, long commit)
    {
        _held.AddReply(replies, commit);
        if (!_held.IsLarge || !_commits.MayWaitInCall)
            return;
        _commits.Wait(commit, _held.Wrote);
        ReleaseHeld();
    }

    private void ReleaseHeld()
    {
        try
        {
            Send(_held.Bytes, isReply: true);
        }
        finally
        {
            _held.Clear();
        }
    }

    // Whether something may be left. Less than there was room for was all: what comes later is told again.
    private bool Receive(byte* buffer)
    {
        int held = _restLength,
            room,
            received;
        bool wasAside = _bytes.HasReceived;
        if (held > 0 && held == _rest.Length)
            Grow();
        fixed (byte* rest = _rest)
        {
            byte* start = held > 0 ? rest : buffer;
            room = (held > 0 ? _rest.Length : ServingThread.BufferSize) - held;
            received = _tls?.Receive(start + held, room) ?? _bytes.Receive(start + held, room);
            if (received <= 0)
            {
                int error = received == 0 ? 0 : Marshal.GetLastPInvokeError();
                if (error is not (Errno.EAGAIN or Errno.EINTR))
                    _isOver = true;
                return error == Errno.EINTR;
            }
            _traffic.Receive(received);
            if (_session is null)
                _server.TryCreateMessageConsumer(s_anything, this, out _session);
            int length = held + received,
                used = _session.TryConsumeMessages(start, length);
            Keep(start + used, length - used);
        }
        return received == room || _hungUp || wasAside || _bytes.HasReceived || _tls is { HasReceived: true };
    }

    // What a command still lacks comes behind it.
    private void Keep(byte* left, int length)
    {
        fixed (byte* rest = _rest)
        {
            bool isThere = _restLength > 0;
            _restLength = length;
            if (length > 0 && isThere)
            {
                if (left != rest)
                    Buffer.MemoryCopy(left, rest, _rest.Length, length);
                return;
            }
        }
        if (length == 0 && _rest.Length == 0)
            return;
        byte[] old = _rest;
        _rest = length == 0 ? [] : ArrayPool<byte>.Shared.Rent(2 * length);
        if (length > 0)
            new ReadOnlySpan<byte>(left, length).CopyTo(_rest);
        if (old.Length is > 0 and <= PooledMax)
            ArrayPool<byte>.Shared.Return(old);
    }

    private void Grow()
    {
        if (_rest.Length == Array.MaxLength)
            throw new InvalidOperationException("A command is larger than 2 GiB.");
        int size = (int)Math.Min(2L * _rest.Length, Array.MaxLength);
        byte[] larger = size <= PooledMax
                ? ArrayPool<byte>.Shared.Rent(size)
                : GC.AllocateUninitializedArray<byte>(size),
            old = _rest;
        old.AsSpan(0, _restLength).CopyTo(larger);
        _rest = larger;
        if (old.Length <= PooledMax)
            ArrayPool<byte>.Shared.Return(old);
    }

    private void Fail(string? unread)
    {
        if (unread is not null && !_isOver)
            NetworkLog.Unread(_logger, RemoteEndpointName, unread);
        DisposeNetworkSender(waitForSendCompletion: false);
    }
}
