using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Rum.KeyValue.Engine;

namespace Rum.Tests;

/// <summary>Whom a server of a cluster tells its password.</summary>
public sealed class ServerTlsTests
{
    [Fact]
    public void Other_servers_need_a_certificate_of_the_same_authority()
    {
        using X509Certificate2 ours = Authority("ours"),
            theirs = Authority("theirs");
        using X509Certificate2 own = Issue(ours, "kvs-1"),
            other = Issue(ours, "kvs-2"),
            stranger = Issue(theirs, "kvs-2"),
            alone = Authority("alone");
        RemoteCertificateValidationCallback accepts = new ServerTls(own)
            .TlsClientOptions
            .RemoteCertificateValidationCallback!;

        // The machine trusts both authorities.
        Assert.True(Ask(accepts, other, ours, SslPolicyErrors.RemoteCertificateNameMismatch));
        Assert.False(Ask(accepts, stranger, theirs, SslPolicyErrors.None));
        Assert.False(Ask(accepts, alone, alone, SslPolicyErrors.None));

        // It trusts none.
        Assert.False(Ask(accepts, other, ours, SslPolicyErrors.RemoteCertificateChainErrors));
        Assert.True(
            Ask(
                accepts,
                own,
                ours,
                SslPolicyErrors.RemoteCertificateChainErrors | SslPolicyErrors.RemoteCertificateNameMismatch
            )
        );
        Assert.False(accepts(this, null, null, SslPolicyErrors.RemoteCertificateNotAvailable));
    }

    private bool Ask(
        RemoteCertificateValidationCallback accepts,
        X509Certificate2 other,
        X509Certificate2 authority,
        SslPolicyErrors errors
    )
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.CustomTrustStore.Add(authority);
        Assert.True(chain.Build(other));
        return accepts(this, other, chain, errors);
    }

    private static X509Certificate2 Authority(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }

    private static X509Certificate2 Issue(X509Certificate2 authority, string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        using X509Certificate2 issued = request.Create(
            authority,
            DateTimeOffset.UtcNow.AddHours(-1),
            DateTimeOffset.UtcNow.AddHours(1),
            RandomNumberGenerator.GetBytes(8)
        );
        return issued.CopyWithPrivateKey(key);
    }
}
