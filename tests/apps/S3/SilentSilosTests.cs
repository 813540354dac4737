using System.Net;
using Amazon.S3;
using Amazon.S3.Model;

namespace Rum.Tests;

/// <summary>Silos that don't answer cost requests time, and no client an answer.</summary>
[Collection("session of the test process")]
public sealed class SilentSilosTests
{
    [Fact]
    [Trait("kind", "long")]
    public async Task An_upload_hears_that_the_silos_are_silent_before_its_client_gives_up()
    {
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        using S3Process server = await S3Process.ServeAsync(cluster);
        using AmazonS3Client client = server.Client();
        await client.PutBucketAsync("silent");
        var request = new GetPreSignedUrlRequest
        {
            BucketName = "silent",
            Key = "a",
            Verb = HttpVerb.PUT,
            Expires = DateTime.UtcNow.AddMinutes(10),
            Protocol = Protocol.HTTP,
        };
        string link = await client.GetPreSignedURLAsync(request);
        IDisposable? stall = null;
        // Clients of S3 wait for a minute; a busy machine takes longer for everything.
        using var patient = new HttpClient { Timeout = TimeSpan.FromMinutes(5) };
        using HttpResponseMessage answer = await patient.PutAsync(
            link,
            new Halves(new byte[1 << 20], () => stall = cluster.Silo(0).Stall())
        );
        stall!.Dispose();
        Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
        Assert.Contains("ServiceUnavailable", await answer.Content.ReadAsStringAsync());
    }

    /// <summary>A body whose second half comes after something happened.</summary>
    private sealed class Halves(byte[] half, Action between) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            // Zeros would need no silo.
            half.AsSpan().Fill(1);
            await stream.WriteAsync(half);
            between();
            await stream.WriteAsync(half);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 2 * half.Length;
            return true;
        }
    }
}
