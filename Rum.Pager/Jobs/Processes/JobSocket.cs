using System.Runtime.InteropServices;
using System.Text;
using Rum.FastPath.Linux;
using Rum.Pager.Linux;

namespace Rum.Pager.Jobs;

/// <summary>The pager's end of the socket to one process. Messages never block.</summary>
internal sealed unsafe partial class JobSocket : IDisposable
{
    private const int DontWait = 0x40,
        NoSignal = 0x4000,
        SocketLevel = 1,
        PeerCredentials = 17,
        ControlHeaderBytes = 16,
        ReasonBytesMax = 998,
        ExitWaitMs = 10_000;

    private JobSocket(int descriptor)
    {
        Descriptor = descriptor;
        int* credentials = stackalloc int[3];
        int bytes = 3 * sizeof(int);
        IsSameUser =
            getsockopt(descriptor, SocketLevel, PeerCredentials, credentials, &bytes) == 0
            && credentials[1] == geteuid();
        IsInit = IsSameUser && credentials[0] == 1;
    }

    internal int Descriptor { get; }

    /// <summary>Whether the peer had the pager's user when it connected.</summary>
    internal bool IsSameUser { get; }

    /// <summary>Whether the peer is the first process of the pager's PID namespace.</summary>
    internal bool IsInit { get; }

    /// <summary>The next connection of a non-blocking listener; null if none is waiting.</summary>
    internal static JobSocket? Accept(int listener) =>
        accept4(listener, null, null, PagerNative.OpenNonBlocking) is >= 0 and var socket ? new(socket) : null;

    /// <summary>
    /// Takes the next message; the caller owns the descriptors that came with it. False: there is none, and
    /// <paramref name="closed"/> says whether there will ever be one.
    /// </summary>
    internal bool TryReceive(out JobMessage message, Span<int> files, out int count, out bool closed)
    {
        JobMessage received = default;
        const int controlBytes = ControlHeaderBytes + (int)JoinFile.Count * sizeof(int);
        long* control = stackalloc long[controlBytes / sizeof(long)];
        PagerNative.IoVector part = new() { Base = &received, Length = (nuint)sizeof(JobMessage) };
        MessageHeader header = new()
        {
            Parts = &part,
            PartCount = 1,
            Control = control,
            ControlBytes = controlBytes,
        };
        nint bytes = recvmsg(Descriptor, &header, DontWait);
        closed = bytes == 0 || bytes < 0 && Marshal.GetLastSystemError() != PagerNative.Eagain;
        count = bytes > 0 && header.ControlBytes > 0 ? (int)(control[0] - ControlHeaderBytes) / sizeof(int) : 0;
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
            _ = send(Descriptor, bytes, (nuint)reply.Length, DontWait | NoSignal);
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

    [LibraryImport("libc")]
    private static partial int accept4(int socket, void* address, int* bytes, int flags);

    [LibraryImport("libc")]
    private static partial int getsockopt(int socket, int level, int name, void* value, int* bytes);

    [LibraryImport("libc")]
    private static partial int geteuid();

    [LibraryImport("libc")]
    private static partial nint recvmsg(int socket, MessageHeader* header, int flags);

    [LibraryImport("libc")]
    private static partial nint send(int socket, byte* bytes, nuint count, int flags);

    [StructLayout(LayoutKind.Sequential)]
    private struct MessageHeader
    {
        internal void* Name;
        internal nuint NameBytes;
        internal PagerNative.IoVector* Parts;
        internal nuint PartCount;
        internal void* Control;
        internal nuint ControlBytes;
        internal int Flags;
    }
}
