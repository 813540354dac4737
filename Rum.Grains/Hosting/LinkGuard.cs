using System.Buffers;
using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Rum.Core;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;
using Rum.Grains.Links;
using Rum.Silo;

namespace Rum.Grains.Hosting;

/// <summary>
/// Applies a silo's keys and security rule to the connections of its Orleans host. Orleans trusts every connection
/// with everything, its own membership included: so only silos get in, and at the gateway operators. Tenants reach the
/// grains through control frames, where their rights are checked.
/// </summary>
internal sealed partial class LinkGuard(SiloNode node, ILogger<LinkGuard> log)
    : IConfigureOptions<SiloConnectionOptions>
{
    /// <summary>
    /// A handshake is given up when so many later ones have begun: silent strangers hold no more sockets.
    /// </summary>
    internal const int HandshakesMax = 256;

    private const long WarnEachMs = 60_000;

    private readonly ConcurrentQueue<CancellationTokenSource> _handshakes = new();
    private long _quietUntilMs;

    private SealPolicy Policy => node.Security!;

    /// <inheritdoc/>
    public void Configure(SiloConnectionOptions options)
    {
        if (node.Security is null || !node.Settings.Orleans.LinksUseKeys)
            return;
        options.ConfigureSiloOutboundConnection(links =>
            links.Use(next => connection => ConnectAsync(connection, next))
        );
        options.ConfigureSiloInboundConnection(links =>
            links.Use(next => connection => AcceptAsync(connection, next, static owner => owner.IsSilos))
        );
        options.ConfigureGatewayInboundConnection(links =>
            links.Use(next => connection => AcceptAsync(connection, next, static owner => !owner.IsTenant))
        );
    }

    // Until keys are required the other silo may have none.
    private async Task ConnectAsync(ConnectionContext connection, ConnectionDelegate next) =>
        await RunAsync(
            connection,
            Policy.Rule == SealRule.Require ? await TlsLink.ConnectAsync(connection, Policy.Keys) : null,
            next
        );

    private async Task AcceptAsync(ConnectionContext connection, ConnectionDelegate next, Predicate<KeyOwner> admits)
    {
        TlsLink? link = null;
        try
        {
            CancellationToken cancellation = BeginHandshake();
            if (await OffersKeyAsync(connection.Transport.Input, cancellation))
                link = await TlsLink.AcceptAsync(connection, Policy.Keys, admits, cancellation);
            else if (!IsAllowed(connection, null))
                throw new AuthenticationException("it presented no key");
        }
        catch (AuthenticationException e)
        {
            Warn(connection, e.Message);
            return;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // Silos of version 0.1 connect and hang up twice a second.
            return;
        }
        await RunAsync(connection, link, next);
    }

    /// <summary>Runs a connection for as long as the policy allows it. Orleans connects again by itself.</summary>
    private async Task RunAsync(ConnectionContext connection, TlsLink? link, ConnectionDelegate next)
    {
        void Enforce()
        {
            if (!IsAllowed(connection, link))
                connection.Abort(new ConnectionAbortedException("the cluster's keys or security rule have changed"));
        }
        Policy.Changed += Enforce;
        try
        {
            Enforce();
            await (link is null ? next(connection) : link.RunAsync(next));
        }
        finally
        {
            Policy.Changed -= Enforce;
        }
    }

    // The user of a development silo can read its key anyway, and needn't prepare Orleans clients for it.
    private bool IsAllowed(ConnectionContext connection, TlsLink? link) =>
        link is not null
            ? !Policy.Keys.HasRetired(link.Peer.Root)
            : Policy.Rule != SealRule.Require
                || (
                    node.Settings is { Dev: true, FindsKey: true }
                    && LoopbackPeer.IsThisUser(connection.RemoteEndPoint, connection.LocalEndPoint)
                );

    private CancellationToken BeginHandshake()
    {
        var handshake = new CancellationTokenSource(TlsLink.HandshakeTimeout);
        _handshakes.Enqueue(handshake);
        if (_handshakes.Count > HandshakesMax && _handshakes.TryDequeue(out CancellationTokenSource? oldest))
            oldest.Cancel();
        return handshake.Token;
    }

    /// <summary>Looks at the first bytes, and leaves them there.</summary>
    private static async Task<bool> OffersKeyAsync(PipeReader input, CancellationToken cancellation)
    {
        ReadOnlySequence<byte> first = (
            await input.ReadAtLeastAsync(CertificateExchange.Magic.Length, cancellation)
        ).Buffer;
        if (first.IsEmpty)
            throw new EndOfStreamException();
        bool offers = new SequenceReader<byte>(first).IsNext(CertificateExchange.Magic);
        input.AdvanceTo(first.Start);
        return offers;
    }

    private void Warn(ConnectionContext connection, string why)
    {
        if (Environment.TickCount64 < Volatile.Read(ref _quietUntilMs))
            return;
        Volatile.Write(ref _quietUntilMs, Environment.TickCount64 + WarnEachMs);
        LogRefused(connection.RemoteEndPoint, why);
    }

    [LoggerMessage(
        343,
        LogLevel.Warning,
        "Orleans refused {Peer}: {Why} (docs/using/orleans.md; logged once a minute)"
    )]
    private partial void LogRefused(System.Net.EndPoint? peer, string why);
}
