using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Rum.Core.Council;
using Rum.FastPath.Keys;
using Rum.Grains.Links;
using Rum.SharedMap.Wire;
using Rum.Silo;

namespace Rum.Grains.Maps.Endpoint;

/// <summary>The silo's end of <see cref="MapHandshake"/>. Any thread.</summary>
internal sealed class MapAuthenticator(SiloNode node)
{
    /// <summary>Null if the client was refused; it has been told why.</summary>
    public async Task<MapCaller?> AcceptAsync(SslStream tls, CancellationToken cancellation)
    {
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = TlsLink.OwnCertificate,
            AllowTlsResume = false,
            CertificateChainPolicy = MapHandshake.NoChain,
        };
        await tls.AuthenticateAsServerAsync(options, cancellation).ConfigureAwait(false);
        byte[] greeting = MapHandshake.Begin(MapHandshake.GreetingBytes),
            hello = new byte[MapHandshake.HelloBytes];
        await tls.WriteAsync(greeting, cancellation).ConfigureAwait(false);
        await tls.ReadExactlyAsync(hello, cancellation).ConfigureAwait(false);
        MapReply verdict = Judge(TlsLink.OwnCertificate.TargetCertificate, greeting, hello, out MapCaller? caller);
        await tls.WriteAsync(MapReply.Encode([verdict]), cancellation).ConfigureAwait(false);
        return caller;
    }

    private static MapReply Refuse(string reason) => MapReply.Failure(0, MapStatus.Forbidden, reason);

    private MapReply Judge(X509Certificate certificate, byte[] greeting, byte[] hello, out MapCaller? caller)
    {
        caller = null;
        string map = Encoding.Latin1.GetString(
            hello.AsSpan(MapHandshake.NameAt..MapHandshake.ProofAt).TrimEnd((byte)0)
        );
        if (!hello.AsSpan().StartsWith(MapHandshake.Magic) || !MapLimits.IsName(map))
            return Refuse("this is not the handshake of a shared map's client");
        if (!node.Membership.Serving.IsCompleted)
            return MapReply.Failure(0, MapStatus.Unavailable, "it has not reached the council yet");
        ReadOnlySpan<byte> card = hello.AsSpan(MapHandshake.CardAt..MapHandshake.NameAt);
        SealPolicy? policy = node.Security;
        if (!card.ContainsAnyExcept((byte)0))
        {
            if (policy?.Rule == SealRule.Require)
                return Refuse("it requires a key. Set KeyFile or RUM_KEY_FILE to a file from: rum key tenant NAME");
            caller = new MapCaller(map, null, null);
            return new MapReply(
                0,
                MapStatus.Ok,
                MapReply.Protocol2,
                MapHandshake.Proofs([], certificate, greeting, hello).Silo
            );
        }
        if (policy is null)
            return Refuse("it runs without keys, and this client has one. Give the silos their key (--key-file)");
        TenantDirectory tenants = policy.Tenants;
        string? name = ClusterKeys.TenantIn(card);
        if (name is not null && tenants == TenantDirectory.Unknown)
            return MapReply.Failure(0, MapStatus.Unavailable, "it has not reached the council yet");
        TenantEntry? tenant = name is null ? null : tenants.Find(name);
        Span<byte> secret = stackalloc byte[MapHandshake.SecretBytes];
        bool known = policy.Keys.TryFind(card, secret, tenant?.Generation ?? 0);
        (byte[] expected, byte[] own) = MapHandshake.Proofs(secret, certificate, greeting, hello);
        CryptographicOperations.ZeroMemory(secret);
        if (!known || !CryptographicOperations.FixedTimeEquals(expected, hello.AsSpan(MapHandshake.ProofAt)))
            return Refuse(
                "the key was revoked, its root key was retired, or it belongs to another cluster. "
                    + "Get a new one with: rum key tenant NAME --generation N"
            );
        if (name is not null && tenant is null)
        {
            policy.TenantArrived?.Invoke(name);
            return MapReply.Failure(0, MapStatus.Unavailable, $"the council has not admitted tenant {name} yet");
        }
        caller = new MapCaller(map, ClusterKeys.RootIn(card), tenant);
        return new MapReply(0, MapStatus.Ok, MapReply.Protocol2, own);
    }
}
