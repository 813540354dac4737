using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Garnet.server.TLS;

namespace Rum.KeyValue.Engine;

/// <summary>TLS with one certificate; clients say who they are by password.</summary>
internal sealed class ServerTls : IGarnetTlsOptions
{
    private readonly X509Certificate2 _certificate;

    /// <summary>For a server with this certificate and its key.</summary>
    public ServerTls(X509Certificate2 certificate)
    {
        _certificate = certificate;
        TlsServerOptions = new() { ServerCertificateContext = SslStreamCertificateContext.Create(certificate, null) };
        TlsClientOptions = new()
        {
            TargetHost = "rum-kvs",
            RemoteCertificateValidationCallback = (_, other, chain, errors) => IsOfThisCluster(other, chain, errors),
        };
    }

    /// <inheritdoc/>
    public SslServerAuthenticationOptions TlsServerOptions { get; }

    /// <inheritdoc/>
    public SslClientAuthenticationOptions TlsClientOptions { get; }

    /// <inheritdoc/>
    public bool UpdateCertFile(string certFileName, string certPassword, out string errorMessage)
    {
        errorMessage = "Restart the server to change the certificate.";
        return false;
    }

    // Other servers of a cluster hear its password. So they need this very certificate, or one that this machine trusts
    // from the authority that this one is from; they are known by address, whatever names are in it.
    private bool IsOfThisCluster(X509Certificate? other, X509Chain? chain, SslPolicyErrors errors)
    {
        if (other is null)
            return false;
        if (other.GetRawCertData().AsSpan().SequenceEqual(_certificate.RawData))
            return true;
        if (
            (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) != SslPolicyErrors.None
            || chain is not { ChainElements.Count: > 1 }
        )
            return false;
        using var own = new X509Chain();
        own.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        own.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        own.ChainPolicy.DisableCertificateDownloads = true;
        own.ChainPolicy.CustomTrustStore.Add(chain.ChainElements[^1].Certificate);
        foreach (X509ChainElement element in chain.ChainElements)
            own.ChainPolicy.ExtraStore.Add(element.Certificate);
        foreach (X509Certificate2 between in TlsServerOptions.ServerCertificateContext!.IntermediateCertificates)
            own.ChainPolicy.ExtraStore.Add(between);
        return own.Build(_certificate);
    }
}
