using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Amazon.S3;
using Amazon.S3.Model;

namespace Rum.Tests;

/// <summary>What was acknowledged is there, whole, after any end of the server; what wasn't takes no room.</summary>
[Collection("session of the test process")]
public sealed class DurabilityTests(SharedSilo silo)
{
    // What 100 uploads may have under way, half a MiB each and as much in the connections' buffers, and what .NET and
    // SQLite take.
    private const int MemoryMibMax = 350;

    [Fact]
    public async Task Objects_are_whole_after_kills_amid_uploads()
    {
        using var cluster = new TestCluster(1) { CouncilMemory = "512M" };
        await cluster.StartAllAsync();
        var stored = new ConcurrentDictionary<string, string>();
        for (int round = 0; round < Soak.Or(2, 20); round++)
        {
            using S3Process server = await S3Process.ServeAsync(cluster);
            using AmazonS3Client client = server.Client();
            if (round == 0)
                await client.PutBucketAsync("all");
            Task[] uploads =
            [
                .. Enumerable.Range(0, 100).Select(i => UploadAsync(client, stored, new Random((round * 1000) + i))),
            ];
            // Amid them, whenever that is.
            await Eventually.Async(() => stored.Count > (round + 1) * 60, "uploads are acknowledged");
            int memory = server.MemoryMib;
            await server.KillAsync();
            await Task.WhenAll(uploads);
            Assert.True(memory < MemoryMibMax, $"100 uploads take {memory} MiB");
        }
        using (S3Process server = await S3Process.ServeAsync(cluster))
        {
            using AmazonS3Client client = server.Client();
            foreach ((string key, string hash) in stored)
            {
                using GetObjectResponse there = await client.GetObjectAsync("all", key);
                Assert.Equal(hash, Convert.ToHexString(await SHA256.HashDataAsync(there.ResponseStream)));
            }
            // What was not acknowledged may be there, too, but then wholly.
            foreach (S3Object one in await ListAsync(client))
            {
                using GetObjectResponse there = await client.GetObjectAsync("all", one.Key);
                Assert.Equal(
                    one.ETag.Trim('"'),
                    Convert.ToHexStringLower(await MD5.HashDataAsync(there.ResponseStream))
                );
            }
            await server.KillAsync();
        }
        Assert.True(await StoreCheck.TakenAsync(cluster) > 0);
        using (S3Process server = await S3Process.ServeAsync(cluster))
        {
            using AmazonS3Client client = server.Client();
            foreach (S3Object[] batch in (await ListAsync(client)).Chunk(1000))
                await client.DeleteObjectsAsync(
                    new DeleteObjectsRequest
                    {
                        BucketName = "all",
                        Objects = [.. batch.Select(one => new KeyVersion { Key = one.Key })],
                    }
                );
            Assert.Equal(0, await server.StopAsync());
        }
        Assert.Equal(0, await StoreCheck.TakenAsync(cluster));

        static ValueTask<List<S3Object>> ListAsync(AmazonS3Client client) =>
            client.Paginators.ListObjectsV2(new ListObjectsV2Request { BucketName = "all" }).S3Objects.ToListAsync();
    }

    [Fact]
    public async Task The_first_key_is_printed_once_and_kept()
    {
        string[] store = ["--machines", silo.Machines, "--name", "first-key"];
        string[] words;
        using (S3Process server = S3Process.Start(store))
        {
            await server.SaysAsync("serves at");
            // On the other stream, which is read separately.
            await server.SaysAsync("credentials are in ");
            string file = server.Output.Split(' ')[^1].Trim();
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
            words = (await File.ReadAllTextAsync(file)).Split(' ', '\n');
            File.Delete(file);
            Assert.DoesNotContain(words[5], server.Said);
            using AmazonS3Client client = server.Client(words[2], words[5]);
            await client.PutBucketAsync("mine");
            Assert.Equal(0, await server.StopAsync());
        }
        // The second one talks TLS, and is asked for a bucket by the host's name.
        using var directory = new TemporaryDirectory();
        await WriteCertificateAsync(directory.File("cert"), directory.File("key"));
        using (
            S3Process server = S3Process.Start([
                .. store,
                "--tls-cert",
                directory.File("cert"),
                "--tls-key",
                directory.File("key"),
            ])
        )
        {
            await server.SaysAsync("serves at");
            Assert.Empty(server.Output);
            await ClientProgram.PythonAsync(
                server,
                """
                import boto3, os, socket
                from botocore.client import Config
                # What a name server says of *.localhost.
                real = socket.getaddrinfo
                socket.getaddrinfo = lambda host, *more, **named: real('127.0.0.1', *more, **named)
                s3 = boto3.client('s3', endpoint_url=os.environ['S3_URL'].replace('http://127.0.0.1', 'https://localhost'), verify=os.environ['CERTIFICATE'], config=Config(s3={'addressing_style': 'virtual'}))
                hosts = set()
                s3.meta.events.register('before-send.s3', lambda request, **_: hosts.add(request.url.split('/')[2].split(':')[0]))
                assert [b['Name'] for b in s3.list_buckets()['Buckets']] == ['mine']
                s3.put_object(Bucket='mine', Key='a b/ü+', Body=b'x' * 300000)
                assert s3.get_object(Bucket='mine', Key='a b/ü+')['Body'].read() == b'x' * 300000
                assert [o['Key'] for o in s3.list_objects_v2(Bucket='mine')['Contents']] == ['a b/ü+']
                assert hosts == {'localhost', 'mine.localhost'}, hosts
                """,
                ("AWS_ACCESS_KEY_ID", words[2]),
                ("AWS_SECRET_ACCESS_KEY", words[5]),
                ("CERTIFICATE", directory.File("cert"))
            );
        }
    }

    private static async Task WriteCertificateAsync(string certificate, string key)
    {
        using var pair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=localhost", pair, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddDnsName("*.localhost");
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using X509Certificate2 made = request.CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(1)
        );
        await File.WriteAllTextAsync(certificate, made.ExportCertificatePem());
        await File.WriteAllTextAsync(key, pair.ExportPkcs8PrivateKeyPem());
    }

    private static async Task UploadAsync(
        AmazonS3Client client,
        ConcurrentDictionary<string, string> stored,
        Random random
    )
    {
        byte[] bytes = new byte[
            random.Next(4) switch
            {
                0 => random.Next(3000),
                1 => random.Next(100_000),
                2 => random.Next(1_000_000),
                _ => 4096 * random.Next(1, 50),
            }
        ];
        random.NextBytes(bytes);
        string key = $"{random.Next()}";
        try
        {
            await client.PutObjectAsync(
                new PutObjectRequest
                {
                    BucketName = "all",
                    Key = key,
                    InputStream = new MemoryStream(bytes),
                }
            );
            stored[key] = Convert.ToHexString(SHA256.HashData(bytes));
        }
        catch (Exception e)
            when (e is AmazonS3Exception or HttpRequestException or IOException or Amazon.Runtime.AmazonClientException)
        {
            // The server was killed.
        }
    }
}
