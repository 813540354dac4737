using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Udp;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;

namespace Rum.Cluster.Tests.Processes;

/// <summary>
/// Ten thousand frames a second for a silo with keys, and beside them fifty clients a second that have a key and leave
/// their handshakes half-open, and one that never ends the messages that it begins.
/// </summary>
internal sealed class Strangers
{
    private const int FramesPerMs = 10,
        FramesPerClient = 200;

    private readonly ClusterKeys _keys;
    private readonly byte[][] _frames;

    /// <summary>
    /// Noise, requests without a seal, seals under keys that nobody has, and a tenth of forged and replayed handshakes;
    /// or nothing but those.
    /// </summary>
    public Strangers(ClusterKeys keys, bool handshakesOnly)
    {
        _keys = keys;
        var random = new Random(1);
        byte[] recorded = Initiation();
        _frames =
        [
            .. Enumerable
                .Range(0, 1000)
                .Select(i =>
                    (i % (handshakesOnly ? 2 : 20)) switch
                    {
                        // The header and whose key it is stay; the Noise message is made up.
                        0 => [.. recorded[..^52], .. Noise(random, 52)],
                        1 => recorded,
                        < 8 => Noise(random, FrameHeader.Size + random.Next(1024)),
                        < 14 => Request(random, FrameType.Control, FrameFlags.None),
                        _ => Request(random, FrameType.Write, FrameFlags.Encrypted),
                    }
                ),
        ];
    }

    /// <summary>Different authentic handshakes that were begun and never ended.</summary>
    public int HalfOpen { get; private set; }

    /// <summary>Sends to a socket until it is told to stop.</summary>
    public Task FloodAsync(IPEndPoint to, CancellationToken stop) =>
        Task.Factory.StartNew(() => Flood(to, stop), TaskCreationOptions.LongRunning);

    private void Flood(IPEndPoint to, CancellationToken stop)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        using var slow = new SealedDriver(UdpDriver.Toward([to]), _keys);
        long sent = 0;
        for (var since = Stopwatch.StartNew(); !stop.IsCancellationRequested; )
        {
            // The sender must not take the processor from those that it is to disturb.
            if (sent >= since.ElapsedMilliseconds * FramesPerMs)
            {
                stop.WaitHandle.WaitOne(1);
                continue;
            }
            socket.SendTo(_frames[sent++ % _frames.Length], to);
            if (sent % FramesPerClient != 0)
                continue;
            socket.SendTo(Initiation(), to);
            BeginMessage(slow, to, (uint)sent);
        }
    }

    private static unsafe void BeginMessage(SealedDriver client, IPEndPoint to, uint slot)
    {
        byte* payload = stackalloc byte[FrameCodec.ShortPayload];
        FrameHeader header;
        FrameCodec.Start(&header, FrameType.Control);
        header.Slot = slot;
        int length = FrameCodec.SetFragment(&header, 8 * FrameCodec.ShortPayload, FrameCodec.ShortPayload, 0);
        client.Look();
        client.Send([
            new TxFrame
            {
                Peer = UdpPeer.From(to),
                Header = (byte*)&header,
                Payload = payload,
                PayloadLength = length,
            },
        ]);
    }

    private static byte[] Noise(Random random, int length)
    {
        byte[] frame = new byte[length];
        random.NextBytes(frame);
        return frame;
    }

    private static unsafe byte[] Request(Random random, FrameType type, FrameFlags flags)
    {
        int payload = random.Next(2) * random.Next(1024);
        byte[] frame = Noise(random, FrameHeader.Size + payload);
        fixed (byte* start = frame)
        {
            var header = (FrameHeader*)start;
            uint key = header->Crc;
            FrameCodec.Start(header, type);
            (header->Flags, header->Crc) = (flags, key);
            header->Length = (ushort)payload;
            header->MessageLength = (uint)payload;
        }
        return frame;
    }

    /// <summary>What a program with this key says first, caught on its way.</summary>
    private unsafe byte[] Initiation()
    {
        HalfOpen++;
        using var silo = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        silo.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var at = (IPEndPoint)silo.LocalEndPoint!;
        using var program = new SealedDriver(UdpDriver.Toward([at]), _keys);
        FrameHeader hello;
        FrameCodec.Start(&hello, FrameType.Hello);
        var frame = new TxFrame { Peer = UdpPeer.From(at), Header = (byte*)&hello };
        Assert.Equal(1, program.Send(new ReadOnlySpan<TxFrame>(in frame)));
        byte[] first = new byte[FrameHeader.Size + 1024];
        return first[..silo.Receive(first)];
    }
}
