using System.Net;
using System.Net.Sockets;
using Rum.SharedMap.Wire;

namespace Rum.SharedMap.Connections;

/// <summary>A connection that runs on the thread pool, and gathers concurrent requests into few writes.</summary>
internal sealed class AsyncConnection : MapConnection
{
    // Silence is counted in ticks, so that a pause of this process is not held against the silo.
    private const int TickMs = 250;

    private readonly Socket _socket;
    private readonly FrameReader _reader;
    private readonly FrameWriter _writer;
    private readonly Timer _timer;
    private long _reads;
    private int _silentTicks;

    public AsyncConnection(Socket socket, Stream stream, IPEndPoint silo)
        : base(stream, silo)
    {
        (_socket, _reader, _writer) = (socket, new FrameReader(stream), new FrameWriter(stream));
        _timer = new Timer(_ => Tick());
        _timer.Change(TickMs, TickMs);
        _ = ReceiveAsync();
    }

    public override Task Capacity => _writer.Capacity;

    protected override void Send(in MapRequest request, bool isAlone, Pending pending) =>
        _writer.Write(request, gather: !isAlone);

    protected override void Fail(string why)
    {
        _timer.Dispose();
        base.Fail(why);
    }

    private async Task ReceiveAsync()
    {
        try
        {
            while (true)
                Complete(await _reader.ReadAsync().ConfigureAwait(false));
        }
        // However reading ends, the requests in flight must be answered.
        catch (Exception e)
        {
            Fail(e.Message);
        }
    }

    private void Tick()
    {
        long reads = _reader.Reads;
        (_silentTicks, _reads) = (reads == _reads && !HasUnreadBytes() ? _silentTicks + 1 : 0, reads);
        if (_silentTicks > SilenceMsMax / TickMs)
            Fail($"it sent nothing for {SilenceMsMax / 1000} s");
        else
            InterruptOverdue();
    }

    // They wait for a starved thread pool.
    private bool HasUnreadBytes()
    {
        try
        {
            return _socket.Available > 0;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return false;
        }
    }
}
