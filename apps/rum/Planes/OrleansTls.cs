using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orleans.Connections.Security;
using Rum.Silo.Configuration;

namespace Rum.Cli.Planes;

/// <summary>TLS between silos and at the gateway.</summary>
internal static class OrleansTls
{
    private const string ForServers = "1.3.6.1.5.5.7.3.1",
        ForClients = "1.3.6.1.5.5.7.3.2";

    /// <summary>What is wrong with the certificate, or null.</summary>
    internal static string? Check(OrleansSettings settings)
    {
        try
        {
            using X509Certificate2 own = X509CertificateLoader.LoadPkcs12FromFile(settings.TlsCertificate, null);
            return !own.HasPrivateKey ? $"{settings.TlsCertificate} has no private key"
                : !Serves(own, ForServers)
                    ? $"{settings.TlsCertificate} is not a server certificate (extended key usage {ForServers})"
                : settings.TlsMutual && !Serves(own, ForClients)
                    ? $"{settings.TlsCertificate} is a server certificate only; with tls-mutual, silos "
                        + $"also use it as clients (extended key usage {ForClients})"
                : null;
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            return $"cannot read {settings.TlsCertificate}: {e.Message}";
        }
    }

    // Without the extension a certificate is for everything.
    private static bool Serves(X509Certificate2 certificate, string usage) =>
        certificate
            .Extensions.OfType<X509EnhancedKeyUsageExtension>()
            .All(extension => extension.EnhancedKeyUsages.Cast<Oid>().Any(oid => oid.Value == usage));

    internal static void AddTo(ISiloBuilder silo, OrleansSettings settings)
    {
        X509Certificate2 own = X509CertificateLoader.LoadPkcs12FromFile(settings.TlsCertificate, null);
        X509Certificate2Collection? authority = null;
        if (settings.TlsAuthority.Length > 0)
        {
            authority = [];
            authority.ImportFromPemFile(settings.TlsAuthority);
        }
        silo.UseTls(options =>
        {
            options.LocalCertificate = own;
            // One mode for both ends of a link: a silo that asks for no certificate would, as the end that connects,
            // not judge by our authority.
            options.RemoteCertificateMode = settings.TlsMutual
                ? RemoteCertificateMode.RequireCertificate
                : RemoteCertificateMode.AllowCertificate;
            // A silo that connects shows its certificate if that is good for it; only mutual TLS must have that.
            options.ClientCertificateMode = options.RemoteCertificateMode;
            options.RemoteCertificateValidation = (certificate, chain, errors) =>
                Trusts(authority, certificate, errors);
            options.OnAuthenticateAsClient = (_, authentication) =>
                authentication.TargetHost = own.GetNameInfo(X509NameType.DnsName, false);
        });
    }

    // Silos are known by address and not by name: who signed the certificate is what counts.
    private static bool Trusts(
        X509Certificate2Collection? authority,
        X509Certificate2 certificate,
        System.Net.Security.SslPolicyErrors errors
    )
    {
        if (authority is null)
            return errors == System.Net.Security.SslPolicyErrors.None;
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(authority);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        return chain.Build(certificate);
    }
}
