using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Garnet.networking;
using Garnet.server;
using Microsoft.Extensions.Logging;
using Rum.FastPath.Linux;
using Rum.KeyValue.Network;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Engine;

/// <summary>
/// The engine's TCP server with <see cref="ClientSession"/> in front of each of its sessions, and
/// <see cref="ServingThreads"/> instead of its way of receiving and sending. The engine looks for its own sessions
/// among the connections (CLIENT LIST, counters, the cluster), so those are what it is shown.
/// </summary>
internal sealed class Listener(
    EndPoint address,
    ServerContext server,
    SslServerAuthenticationOptions? tls,
    ILogger ofEngine
) : GarnetServerTcp(address, logger: ofEngine), IGarnetServer
{
    private ServingThreads? _threads;
    private Acceptor? _acceptor;
    private bool _hasRefusedUser;

    /// <inheritdoc/>
    public override IEnumerable<IMessageConsumer> ActiveConsumers() =>
        Sessions.Select(static session => session.Engine.Engine);

    /// <inheritdoc/>
    public override IEnumerable<IClusterSession> ActiveClusterSessions() =>
        Sessions.Select(static session => SessionState.ClusterOf(session.Engine.Engine)!);

    /// <inheritdoc/>
    public override void Start()
    {
        _threads = new ServingThreads(server.Commits);
        _acceptor = new Acceptor(EndPoint, Take, server.Logger);
    }

    /// <inheritdoc/>
    public override void Close()
    {
        _acceptor?.Dispose();
        base.Close();
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        _acceptor?.Dispose();
        _threads?.Stop();
        base.Dispose();
        _threads?.Dispose();
    }

    void IGarnetServer.Register(WireFormat wireFormat, ISessionProvider backendProvider) =>
        Register(wireFormat, new Provider(this, backendProvider, server));

    private IEnumerable<ClientSession> Sessions =>
        activeHandlers.Keys.Select(static handler => handler.Session).OfType<ClientSession>();

    private ReadOnlySpan<byte> FindRefusal(Socket socket)
    {
        if (activeHandlerCount >= server.ClientsMax || ResourceLimits.ConnectionsLeft <= 0)
            return "-ERR max number of clients reached\r\n"u8;
        if (!server.Users.IsUnprotected || LoopbackPeer.IsThisUserOrRoot(socket.RemoteEndPoint, socket.LocalEndPoint))
            return [];
        if (!Interlocked.Exchange(ref _hasRefusedUser, true))
            NetworkLog.OtherUser(server.Logger);
        return "-DENIED without --password or --acl, rum-kvs serves only its own user and root\r\n"u8;
    }

    private void Take(Socket socket)
    {
        if (FindRefusal(socket) is [_, ..] refusal)
        {
            server.Traffic.Reject();
            if (tls is null)
                socket.Send(refusal);
            socket.Dispose();
            return;
        }
        var connection = new ClientConnection(
            socket,
            tls,
            this,
            _threads!,
            server.Commits,
            server.Traffic,
            server.Logger
        );
        // Below zero when the server has ended.
        if (Interlocked.Increment(ref activeHandlerCount) <= 0)
        {
            Interlocked.Decrement(ref activeHandlerCount);
            socket.Dispose();
            return;
        }
        activeHandlers[connection] = default;
        server.Traffic.Accept();
        try
        {
            _threads!.Add(connection);
        }
        catch (ErrnoException)
        {
            connection.Close();
            throw;
        }
    }

    private sealed class Provider(Listener listener, ISessionProvider engine, ServerContext server) : ISessionProvider
    {
        public MaxSizeSettings GetMaxSizeSettings => engine.GetMaxSizeSettings;

        public IMessageConsumer GetSession(WireFormat wireFormat, INetworkSender networkSender) =>
            new ClientSession(networkSender, sender => server.Engine.Open(() => Open(wireFormat, sender)), server);

        // By the server, which tells the session whose it is.
        private IMessageConsumer Open(WireFormat format, INetworkSender sender)
        {
            ISessionProvider provider = engine;
            listener.AddSession(format, ref provider, sender, out IMessageConsumer session);
            return session;
        }
    }
}
