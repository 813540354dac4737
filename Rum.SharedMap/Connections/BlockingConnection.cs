using System.Net;
using Rum.SharedMap.Wire;

namespace Rum.SharedMap.Connections;

/// <summary>
/// A connection for synchronous callers, which may occupy the whole thread pool. They write their own requests and
/// return with the reply, which a thread of the connection reads.
/// </summary>
internal sealed class BlockingConnection : MapConnection
{
    private readonly Lock _writing = new();

    public BlockingConnection(Stream stream, IPEndPoint silo, int timeoutMs)
        : base(stream, silo)
    {
        (stream.ReadTimeout, stream.WriteTimeout) = (SilenceMsMax, timeoutMs);
        new Thread(Receive) { IsBackground = true, Name = "rum map reader" }.UnsafeStart();
    }

    protected override void Send(in MapRequest request, bool isAlone, Pending pending)
    {
        byte[] frame = GC.AllocateUninitializedArray<byte>(request.Bytes);
        request.WriteTo(frame);
        if (_writing.TryEnter(MapClient.Until(pending.DeadlineMs)))
            Write(frame);
        while (!pending.Task.Wait(MapClient.Until(pending.DeadlineMs)))
            InterruptOverdue();
    }

    private void Write(byte[] frame)
    {
        try
        {
            Stream.Write(frame);
        }
        catch (Exception e) when (e is IOException or InvalidOperationException)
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
