using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;

namespace Rum.Cluster.Tests.Disks;

/// <summary>An NBD client that can also send what real clients refuse to send.</summary>
internal sealed class NbdClient : IDisposable
{
    public const ushort Read = 0,
        Write = 1,
        Flush = 3,
        Trim = 4,
        WriteZeroes = 6;
    public const uint IoError = 5,
        Invalid = 22,
        NoSpace = 28;

    private readonly NetworkStream _stream;
    private ulong _cookie;

    /// <summary>Connects, and exchanges the greeting.</summary>
    public NbdClient(string path)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Connect(new UnixDomainSocketEndPoint(path));
        _stream = new NetworkStream(socket, ownsSocket: true) { ReadTimeout = 60_000, WriteTimeout = 60_000 };
        Assert.Equal("NBDMAGICIHAVEOPT\0\u0003", Encoding.ASCII.GetString(Receive(18)));
        Send(Number(1, 4));
    }

    /// <summary>Connects, and selects the default export with NBD_OPT_EXPORT_NAME.</summary>
    public static NbdClient Open(string path) => new NbdClient(path).Select();

    public NbdClient Select()
    {
        Send([.. "IHAVEOPT"u8, .. Number(1, 4), .. Number(0, 4)]);
        Assert.Equal(new byte[124], Receive(134)[10..]);
        return this;
    }

    /// <summary>Returns the type of the first reply.</summary>
    public uint Option(uint option, byte[] data)
    {
        Send([.. "IHAVEOPT"u8, .. Number(option, 4), .. Number((ulong)data.Length, 4), .. data]);
        byte[] reply = Receive(20);
        Receive(BinaryPrimitives.ReadInt32BigEndian(reply.AsSpan(16)));
        return BinaryPrimitives.ReadUInt32BigEndian(reply.AsSpan(12));
    }

    /// <summary>Returns the error. A write sends the byte <paramref name="fill"/>, and a read expects it.</summary>
    public uint Request(ushort command, ulong offset, int length, byte fill = 0, ushort flags = 0)
    {
        byte[] cookie = Number(++_cookie, 8),
            payload = new byte[command <= Write ? length : 0];
        Array.Fill(payload, fill);
        Send([.. Number(0x25609513, 4), .. Number(flags, 2), .. Number(command, 2), .. cookie]);
        Send([.. Number(offset, 8), .. Number((ulong)length, 4)]);
        if (command == Write)
            Send(payload);
        byte[] reply = Receive(16);
        Assert.Equal([.. Number(0x67446698, 4), .. cookie], (byte[])[.. reply[..4], .. reply[8..]]);
        uint error = BinaryPrimitives.ReadUInt32BigEndian(reply.AsSpan(4));
        if (command == Read && error == 0)
            Assert.Equal(-1, Receive(length).AsSpan().IndexOfAnyExcept(fill));
        return error;
    }

    public void Send(byte[] bytes) => _stream.Write(bytes);

    public bool IsClosedByServer() => _stream.ReadByte() < 0;

    public void Dispose() => _stream.Dispose();

    /// <summary>Sends no more, and reads until the server has closed the connection.</summary>
    public void Drain()
    {
        _stream.Socket.Shutdown(SocketShutdown.Send);
        _stream.CopyTo(Stream.Null);
    }

    public static byte[] Number(ulong value, int bytes)
    {
        byte[] all = new byte[8];
        BinaryPrimitives.WriteUInt64BigEndian(all, value);
        return all[^bytes..];
    }

    private byte[] Receive(int length)
    {
        byte[] bytes = new byte[length];
        _stream.ReadExactly(bytes);
        return bytes;
    }
}
