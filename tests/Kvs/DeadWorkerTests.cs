using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Rum.Tests;

/// <summary>A client that disconnects while it waits for a job takes none.</summary>
public sealed class DeadWorkerTests(SharedServer server, SharedSilo silo) : IClassFixture<SharedServer>
{
    [Theory]
    [InlineData("BRPOP @ 0", "LPUSH @ job")]
    [InlineData("BLPOP @ 600", "RPUSH @ job")]
    [InlineData("BLMOVE @ taken LEFT LEFT 0", "RPUSH @ job")]
    [InlineData("BLMPOP 0 1 @ LEFT", "RPUSH @ job")]
    [InlineData("BZPOPMIN @ 0", "ZADD @ 1 job")]
    [InlineData("BZMPOP 0 1 @ MIN", "ZADD @ 1 job")]
    public Task The_job_goes_to_the_next_worker(string wait, string push) => CheckAsync(server.Port, null, wait, push);

    [Fact]
    public async Task So_it_does_over_tls()
    {
        using var directory = new TemporaryDirectory();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest(
            "CN=localhost",
            key,
            HashAlgorithmName.SHA256
        ).CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await File.WriteAllTextAsync(directory.File("cert"), certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(directory.File("key"), key.ExportPkcs8PrivateKeyPem());
        using KvsProcess process = await silo.ServeAsync(
            "dead worker",
            "--tls-cert",
            directory.File("cert"),
            "--tls-key",
            directory.File("key")
        );
        await CheckAsync(process.Port, certificate, "BRPOP @ 0", "LPUSH @ job");
    }

    private static async Task CheckAsync(int port, X509Certificate2? certificate, string wait, string push)
    {
        string queue = $"{Guid.NewGuid():N}",
            waiting = RespConnection.Form(wait.Replace("@", queue).Split(' '));
        using RespConnection client = new(port, certificate),
            next = new(port, certificate);
        using (var dead = new RespConnection(port, certificate))
        {
            // The second wait must not begin when the first is cancelled.
            dead.Write(
                RespConnection.Form("CLIENT", "SETNAME", queue) + RespConnection.Form("PING") + waiting + waiting
            );
            await Eventually.Async(() => client.Ask("CLIENT", "LIST").Contains(queue), "the worker is listed");
            next.Write(waiting);
        }
        await Eventually.Async(() => !client.Ask("CLIENT", "LIST").Contains(queue), "the worker's connection is gone");
        Assert.Equal(":1\n", client.Ask(push.Replace("@", queue).Split(' ')));
        Assert.Contains("job", next.Read());
    }
}
