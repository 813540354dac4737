using System.Runtime.InteropServices;
using System.Text;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;
using static Rum.FastPath.Linux.Sockets;

namespace Rum.Pager.Jobs;

/// <summary>The pager's end of the socket to one process. Messages never block.</summary>
internal sealed unsafe class JobSocket : IDisposable
{
    private const int ControlHeaderBytes = 16,
        ReasonBytesMax = 998,
        ExitWaitMs = 10_000;

    private JobSocket(int descriptor)
    {
        Descriptor = descriptor;
        ucred peer = default;
        uint bytes = (uint)sizeof(ucred);
        IsSameUser =
            getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &peer, &bytes) == 0 && peer.uid == Descriptors.geteuid();
        IsInit = IsSameUser && peer.pid == 1;
    }

    internal int Descriptor { get; }

    /// <summary>Whether the peer had the pager's user when it connected.</summary>
    internal bool IsSameUser { get; }

    /// <summary>Whether the peer is the first process of the pager's PID namespace.</summary>
    internal bool IsInit { get; }

    /// <summary>The next connection of a non-blocking listener; null if none is waiting.</summary>
    internal static JobSocket? Accept(int listener) =>
        accept4(listener, null, null, SOCK_NONBLOCK) is >= 0 and var socket ? new(socket) : null;

    /// <summary>
    /// Takes the next message; the caller owns the descriptors that came with it. False: there is none, and
    /// <paramref name="closed"/> says whether there will ever be one.
    /// </summary>
    internal bool TryReceive(out JobMessage message, Span<int> files, out int count, out bool closed)
    {
        JobMessage received = default;
        const int controlBytes = ControlHeaderBytes + (int)JoinFile.Count * sizeof(int);
        long* control = stackalloc long[controlBytes / sizeof(long)];
        iovec part = new() { iov_base = &received, iov_len = (nuint)sizeof(JobMessage) };
        msghdr header = new()
        {
            msg_iov = &part,
            msg_iovlen = 1,
            msg_control = control,
            msg_controllen = controlBytes,
        };
        nint bytes = recvmsg(Descriptor, &header, MSG_DONTWAIT);
        closed = bytes == 0 || bytes < 0 && Marshal.GetLastPInvokeError() != PagerNative.Eagain;
        count = bytes > 0 && header.msg_controllen > 0 ? (int)(control[0] - ControlHeaderBytes) / sizeof(int) : 0;
        new ReadOnlySpan<int>((byte*)control + ControlHeaderBytes, count).CopyTo(files);
        message = received;
        return bytes > 0;
    }

    /// <summary>Accepts what was asked, or refuses it with a reason.</summary>
    internal void Reply(string? refusal = null)
    {
        byte[] reason = Encoding.UTF8.GetBytes(refusal ?? "");
        byte[] reply = [refusal is null ? (byte)0 : (byte)1, 0, 0, 0, .. reason.Take(ReasonBytesMax)];
        fixed (byte* bytes = reply)
            _ = send(Descriptor, bytes, (nuint)reply.Length, MSG_DONTWAIT | MSG_NOSIGNAL);
    }

    /// <summary>
    /// Lets the peer exit, and blocks until it has: a process that outlived its pager would report a failure. The exit
    /// of a namespace's first process kills the pager and all others.
    /// </summary>
    internal void AwaitExit()
    {
        Reply();
        if (IsInit)
            Thread.Sleep(ExitWaitMs);
        else
            Polling.WaitReadable([Descriptor], ExitWaitMs * 1_000_000L, out _);
    }

    public void Dispose() => PagerNative.Close(Descriptor);
}
