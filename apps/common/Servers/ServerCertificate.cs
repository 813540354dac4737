using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Rum.Cli;

namespace Rum.Servers;

/// <summary>The certificate that a server shows its clients.</summary>
internal static class ServerCertificate
{
    /// <summary>Reads PEM, or PKCS#12 with its key; null: there is none.</summary>
    public static X509Certificate2? Load(string? path, string? key)
    {
        if (path is null)
            return null;
        try
        {
            return key is not null ? X509Certificate2.CreateFromPemFile(path, key)
                : X509Certificate2.GetCertContentType(path) == X509ContentType.Pkcs12
                    ? X509CertificateLoader.LoadPkcs12FromFile(path, null)
                : X509Certificate2.CreateFromPemFile(path);
        }
        catch (CryptographicException e)
        {
            throw new CommandFailedException(ExitCode.Usage, $"tls-cert: cannot use {path}: {e.Message}");
        }
    }
}
