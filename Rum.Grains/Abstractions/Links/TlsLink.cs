using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Rum.Core;
using Rum.FastPath.Keys;

namespace Rum.Grains.Links;

/// <summary>
/// Mutual TLS 1.3 on a connection of Orleans. Each process makes a certificate for itself, and the other end accepts
/// just the one that a key of the cluster has vouched for (<see cref="CertificateExchange"/>).
/// </summary>
internal sealed class TlsLink
{
    private const string Name = "rum";

    private static readonly Lazy<SslStreamCertificateContext> Certificate = new(CreateCertificate);

    private readonly ConnectionContext _connection;
    private readonly SslStream _tls;

    private TlsLink(ConnectionContext connection, Stream stream, VouchedPeer peer)
    {
        (_connection, Peer) = (connection, peer);
        _tls = new SslStream(stream, leaveInnerStreamOpen: true, (_, shown, _, _) =>
            shown is not null && FingerprintOf(shown).AsSpan().SequenceEqual(peer.Fingerprint)
        );
    }

    /// <summary>How long a handshake may take.</summary>
    public static TimeSpan HandshakeTimeout { get; } = TimeSpan.FromSeconds(30);

    /// <summary>The other end.</summary>
    public VouchedPeer Peer { get; }

    /// <summary>This process's certificate, which no authority has signed.</summary>
    internal static SslStreamCertificateContext OwnCertificate => Certificate.Value;

    private static byte[] OwnFingerprint => FingerprintOf(Certificate.Value.TargetCertificate);

    // Chains count for nothing here: the platform is to load no authorities, and fetch nothing that a peer names.
    private static X509ChainPolicy NoChain =>
        new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };

    /// <summary>The handshake of the end that connects.</summary>
    /// <exception cref="AuthenticationException">The other end is no silo that takes this key.</exception>
    public static async Task<TlsLink> ConnectAsync(ConnectionContext connection, ClusterKeys keys)
    {
        using var timeout = new CancellationTokenSource(HandshakeTimeout);
        var stream = new DuplexPipeStream(connection.Transport);
        string refusal =
            $"{connection.RemoteEndPoint} rejected this key of {keys.Owner}: it has no keys, or "
            + $"belongs to another cluster";
        try
        {
            VouchedPeer peer = await CertificateExchange
                .InitiateAsync(stream, keys, OwnFingerprint, timeout.Token)
                .ConfigureAwait(false)
                ?? throw new AuthenticationException(refusal);
            var link = new TlsLink(connection, stream, peer);
            var options = new SslClientAuthenticationOptions
            {
                TargetHost = Name,
                ClientCertificateContext = Certificate.Value,
                EnabledSslProtocols = SslProtocols.Tls13,
                AllowTlsResume = false,
                CertificateChainPolicy = NoChain,
            };
            return await link.AwaitAsync(link._tls.AuthenticateAsClientAsync(options, timeout.Token))
                .ConfigureAwait(false);
        }
        catch (IOException e)
        {
            throw new AuthenticationException(refusal, e);
        }
    }

    /// <summary>The handshake of a silo, which <paramref name="admits"/> the keys of some owners.</summary>
    /// <exception cref="AuthenticationException">The other end has none of them.</exception>
    /// <exception cref="IOException">It hung up.</exception>
    public static async Task<TlsLink> AcceptAsync(
        ConnectionContext connection,
        ClusterKeys keys,
        Predicate<KeyOwner> admits,
        CancellationToken cancellation
    )
    {
        var stream = new DuplexPipeStream(connection.Transport);
        VouchedPeer peer = await CertificateExchange
            .RespondAsync(stream, keys, OwnFingerprint, cancellation)
            .ConfigureAwait(false)
            ?? throw new AuthenticationException("its key does not belong to this cluster");
        if (!admits(peer.Owner))
            throw new AuthenticationException("gateways require an operator key, and links between silos the root key");
        var link = new TlsLink(connection, stream, peer);
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = Certificate.Value,
            ClientCertificateRequired = true,
            EnabledSslProtocols = SslProtocols.Tls13,
            AllowTlsResume = false,
            CertificateChainPolicy = NoChain,
        };
        return await link.AwaitAsync(link._tls.AuthenticateAsServerAsync(options, cancellation)).ConfigureAwait(false);
    }

    /// <summary>Runs the rest of the connection inside TLS, and ends the link. Once.</summary>
    public async Task RunAsync(ConnectionDelegate next)
    {
        IDuplexPipe plain = _connection.Transport;
        _connection.Transport = new Pipes(
            PipeReader.Create(_tls, new(leaveOpen: true)),
            PipeWriter.Create(_tls, new(leaveOpen: true))
        );
        try
        {
            await next(_connection).ConfigureAwait(false);
        }
        finally
        {
            _connection.Transport = plain;
            await _tls.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task<TlsLink> AwaitAsync(Task handshake)
    {
        try
        {
            await handshake.ConfigureAwait(false);
            return this;
        }
        catch
        {
            await _tls.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private static byte[] FingerprintOf(X509Certificate certificate) =>
        certificate.GetCertHash(HashAlgorithmName.SHA256);

    private static SslStreamCertificateContext CreateCertificate()
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={Name}", key, HashAlgorithmName.SHA256);
        // It ends with the process, whatever the clocks say.
        X509Certificate2 certificate = request.CreateSelfSigned(
            DateTimeOffset.UnixEpoch,
            DateTimeOffset.UtcNow.AddYears(100)
        );
        return SslStreamCertificateContext.Create(certificate, null, offline: true);
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
