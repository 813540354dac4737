using System.Net;
using System.Net.Sockets;

namespace Rum.Tests.Web;

/// <summary>Forwards another port of localhost to one port, as kubectl port-forward does.</summary>
internal sealed class PortForward : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, Ports.Free());
    private readonly CancellationTokenSource _stop = new();

    public PortForward(int target)
    {
        _listener.Start();
        Address = new Uri($"http://localhost:{((IPEndPoint)_listener.LocalEndpoint).Port}");
        _ = AcceptAsync(target, _stop.Token);
    }

    public Uri Address { get; }

    public void Dispose()
    {
        _stop.Cancel();
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync(int target, CancellationToken stop)
    {
        while (true)
            _ = ForwardAsync(await _listener.AcceptTcpClientAsync(stop), target, stop);
    }

    private static async Task ForwardAsync(TcpClient accepted, int target, CancellationToken stop)
    {
        using TcpClient from = accepted,
            to = new();
        await to.ConnectAsync(IPAddress.Loopback, target, stop);
        await Task.WhenAny(
            from.GetStream().CopyToAsync(to.GetStream(), stop),
            to.GetStream().CopyToAsync(from.GetStream(), stop)
        );
    }
}
