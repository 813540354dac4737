using System.Runtime.InteropServices;
using Rum.FastPath.Linux;
using Rum.KeyValue.Engine;

namespace Rum.KeyValue.Network;

/// <summary>
/// Moves a client's bytes so that a client that reads nothing holds up no other. Its own replies wait for it, while its
/// further commands are put aside: it may read only when it has sent them all. Published messages are queued instead.
/// Sending takes the connection's lock; receiving is for the thread that serves it.
/// </summary>
internal sealed unsafe class ClientSocket(int descriptor)
{
    /// <summary>How far a subscriber may fall behind.</summary>
    public const long MessageBytesMax = 32 << 20;

    private const long CommandBytesMax = 256 << 20;

    private readonly ByteQueue _unsent = new(),
        _received = new();
    private volatile bool _hasUnsent,
        _waits;

    /// <summary>Whether messages are queued. Any thread.</summary>
    public bool HasUnsent => _hasUnsent;

    /// <summary>Whether a thread waits for the client to read. Any thread.</summary>
    public bool WaitsForClient => _waits;

    /// <summary>Whether commands were put aside.</summary>
    public bool HasReceived => _received.Length > 0;

    /// <summary>Which limit the client has exceeded, or null.</summary>
    public string? Excess { get; private set; }

    /// <summary>As recv, without waiting.</summary>
    public int Receive(byte* to, int room)
    {
        if (!HasReceived)
            return (int)Sockets.recv(descriptor, to, (nuint)room, Sockets.MSG_DONTWAIT);
        int count = Math.Min(room, _received.First.Length);
        _received.First[..count].CopyTo(new Span<byte>(to, room));
        _received.Remove(count);
        return count;
    }

    /// <summary>Sends or queues. False: the connection must be closed.</summary>
    public bool Send(ReadOnlySpan<byte> bytes, bool isReply)
    {
        if (!Flush())
            return false;
        while (!_hasUnsent)
        {
            int sent = SendSome(bytes);
            if (sent < 0 || sent == bytes.Length)
                return sent >= 0;
            bytes = bytes[sent..];
            if (!isReply)
                break;
            if (!WaitForClient())
                return false;
        }
        // One message may be larger than the limit.
        if (_unsent.Length > MessageBytesMax)
        {
            Excess = $"{MessageBytesMax >> 20} MiB of messages";
            return false;
        }
        _unsent.Add(bytes);
        _hasUnsent = true;
        // The socket may have told that it has room before the flag was set.
        return Flush();
    }

    /// <summary>Sends queued messages as far as the socket takes them. False: the connection must be closed.</summary>
    public bool Flush()
    {
        while (_unsent.Length > 0)
        {
            int sent = SendSome(_unsent.First);
            if (sent <= 0)
                return sent == 0;
            _unsent.Remove(sent);
        }
        _hasUnsent = false;
        return true;
    }

    // Until the socket is full, so that epoll tells when it has room again. Negative: it has failed.
    private int SendSome(ReadOnlySpan<byte> bytes)
    {
        int done = 0;
        fixed (byte* from = bytes)
        {
            while (done < bytes.Length)
            {
                nuint left = (nuint)(bytes.Length - done);
                int sent = (int)
                    Sockets.send(descriptor, from + done, left, Sockets.MSG_DONTWAIT | Sockets.MSG_NOSIGNAL);
                if (sent >= 0)
                    done += sent;
                else if (Marshal.GetLastPInvokeError() is not Errno.EINTR and int error)
                    return error == Errno.EAGAIN ? done : -1;
            }
        }
        return done;
    }

    private bool WaitForClient()
    {
        const int ChunkBytes = 1 << 14;
        byte* chunk = stackalloc byte[ChunkBytes];
        ServingThread.MayBlock();
        EngineGate.StepOut();
        _waits = true;
        var wanted = new pollfd { fd = descriptor, events = Polling.POLLOUT | Polling.POLLIN };
        while (Polling.poll(&wanted, 1, -1) <= 0 || wanted.revents == Polling.POLLIN)
        {
            int received = (int)Sockets.recv(descriptor, chunk, ChunkBytes, Sockets.MSG_DONTWAIT);
            if (received == 0)
                wanted.events = Polling.POLLOUT;
            _received.Add(new ReadOnlySpan<byte>(chunk, Math.Max(0, received)));
            if (_received.Length <= CommandBytesMax)
                continue;
            Excess = $"replies while it sent {CommandBytesMax >> 20} MiB of commands";
            break;
        }
        _waits = false;
        EngineGate.StepIn();
        return Excess is null;
    }
}
