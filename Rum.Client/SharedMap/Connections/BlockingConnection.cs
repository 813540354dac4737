using System.Net;
using System.Net.Sockets;
using Rum.SharedMap.Wire;

namespace Rum.SharedMap.Connections;

/// <summary>
/// A connection for synchronous callers, which may occupy the whole thread pool. They write their own requests and
/// return with the reply, which a thread of the connection reads.
/// </summary>
internal sealed class BlockingConnection : MapConnection
{
    private const int WriteBytesMax = 16 << 10;

    private readonly Lock _writing = new();

    public BlockingConnection(Stream stream, IPEndPoint silo)
        : base(stream, silo)
    {
        stream.ReadTimeout = SilenceMsMax;
        new Thread(Receive) { IsBackground = true, Name = "rum map reader" }.UnsafeStart();
    }

    protected override void Send(in MapRequest request, bool isAlone, Pending pending)
    {
        byte[] frame = GC.AllocateUninitializedArray<byte>(request.Bytes);
        request.WriteTo(frame);
        if (_writing.TryEnter(MapClient.Until(pending.DeadlineMs)))
            Write(frame, pending.DeadlineMs);
        while (!pending.Task.Wait(MapClient.Until(pending.DeadlineMs)))
            InterruptOverdue();
    }

    private void Write(byte[] frame, long deadlineMs)
    {
        try
        {
            // The timeout applies to each write to the socket, of which a large frame has many.
            for (int at = 0; at < frame.Length; at += WriteBytesMax)
            {
                Stream.WriteTimeout = Math.Max(1, (int)MapClient.Until(deadlineMs).TotalMilliseconds);
                Stream.Write(frame, at, Math.Min(WriteBytesMax, frame.Length - at));
            }
        }
        catch (Exception e) when (e is IOException or SocketException or InvalidOperationException)
        {
            Fail(e.Message);
        }
        finally
        {
            _writing.Exit();
        }
    }

    private void Receive()
    {
        try
        {
            for (var reader = new FrameReader(Stream); ; )
                Complete(reader.Read());
        }
        // However reading ends, the requests in flight must be answered.
        catch (Exception e)
        {
            Fail(e.Message);
        }
    }
}
