using System.Net;
using System.Net.Sockets;

namespace Rum.Grains.Tests.Maps;

/// <summary>Forwards connections to a map endpoint, and can lose replies and connections.</summary>
internal sealed class BreakingRelay : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, Ports.Free());
    private volatile CancellationTokenSource _connections = new();
    private volatile bool _dropsReplies;

    public BreakingRelay(string target)
    {
        _listener.Start();
        _ = AcceptAsync(IPEndPoint.Parse(target));
    }

    public string Endpoint => $"{_listener.LocalEndpoint}";

    public void DropReplies() => _dropsReplies = true;

    /// <summary>Closes all connections, and forwards new ones whole.</summary>
    public void Reset()
    {
        CancellationTokenSource broken = _connections;
        _connections = new();
        broken.Cancel();
        _dropsReplies = false;
    }

    public void Dispose()
    {
        _listener.Dispose();
        _connections.Cancel();
    }

    private async Task AcceptAsync(IPEndPoint target)
    {
        while (true)
            _ = ForwardAsync(await _listener.AcceptTcpClientAsync(), target, _connections.Token);
    }

    private async Task ForwardAsync(TcpClient accepted, IPEndPoint target, CancellationToken stop)
    {
        using TcpClient client = accepted,
            silo = new();
        await silo.ConnectAsync(target, stop);
        _ = client.GetStream().CopyToAsync(silo.GetStream(), stop);
        byte[] bytes = new byte[1 << 16];
        for (int count; (count = await silo.GetStream().ReadAsync(bytes, stop)) > 0; )
        {
            if (!_dropsReplies)
                await client.GetStream().WriteAsync(bytes.AsMemory(0, count), stop);
        }
    }
}
