using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Rum.Tests;

/// <summary>A server with TLS for the tests of a class.</summary>
public sealed class TlsServer(SharedSilo silo) : IAsyncLifetime
{
    internal KvsProcess Process { get; private set; } = null!;

    internal X509Certificate2 Certificate { get; private set; } = null!;

    internal RespConnection Connect() => new(Process.Port, Certificate);

    /// <inheritdoc/>
    public async ValueTask InitializeAsync()
    {
        using var directory = new TemporaryDirectory();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        Certificate = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(1)
        );
        await File.WriteAllTextAsync(directory.File("cert"), Certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(directory.File("key"), key.ExportPkcs8PrivateKeyPem());
        Process = await silo.ServeAsync(
            $"tls {Guid.NewGuid()}",
            "--tls-cert",
            directory.File("cert"),
            "--tls-key",
            directory.File("key")
        );
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        Process?.Dispose();
        Certificate?.Dispose();
        return ValueTask.CompletedTask;
    }
}
