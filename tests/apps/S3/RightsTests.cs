using System.Net;
using System.Net.Sockets;
using Amazon.S3;
using Amazon.S3.Model;
using Rum.S3.Signing;

namespace Rum.Tests;

/// <summary>Keys of a file may do what it says, and the server tells how it is.</summary>
public sealed class RightsTests(SharedSilo silo)
{
    [Fact]
    public async Task The_first_key_is_told_also_by_a_server_that_cant_serve()
    {
        string[] store = ["--machines", silo.Machines, "--name", "cannot-serve"];
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var there = (IPEndPoint)taken.LocalEndpoint;

        // Without its port it makes nothing, without its pages it has made the store.
        using S3Process without = S3Process.StartAt(there.Port, [.. store, "--http", "off"]);
        Assert.Equal(1, await without.ExitAsync());
        Assert.Contains($"cannot listen on {there}", without.Errors);
        Assert.Empty(without.Output);
        using S3Process first = S3Process.Start([.. store, "--http", $"{there}"]);
        Assert.Equal(1, await first.ExitAsync());
        Assert.Contains($"cannot listen on HTTP address {there}", first.Errors);
        string file = first.Output.Split(' ')[^1].Trim();
        Assert.StartsWith("access key ", await File.ReadAllTextAsync(file));
        File.Delete(file);
    }

    [Fact]
    [Trait("dumps", "own")]
    public async Task Keys_may_do_what_their_file_says()
    {
        using var directory = new TemporaryDirectory();
        await File.WriteAllTextAsync(
            directory.File("keys"),
            "# who\nreader secret123 mine=read\nwriter secret456 mine=write other=read\n"
        );
        using S3Process server = await silo.ServeAsync("key-file", "--keys", directory.File("keys"));
        using AmazonS3Client owner = server.Client(),
            reader = server.Client("reader", "secret123"),
            writer = server.Client("writer", "secret456");
        await owner.PutBucketAsync("mine");
        await owner.PutBucketAsync("other");
        await writer.PutObjectAsync(
            new PutObjectRequest
            {
                BucketName = "mine",
                Key = "a",
                ContentBody = "a",
            }
        );
        (await reader.GetObjectAsync("mine", "a")).Dispose();
        Assert.Equal("mine", Assert.Single((await reader.ListBucketsAsync()).Buckets).BucketName);
        foreach (
            Func<Task> denied in (Func<Task>[])
                [
                    () => reader.DeleteObjectAsync("mine", "a"),
                    () => reader.ListObjectsV2Async(new ListObjectsV2Request { BucketName = "other" }),
                    () =>
                        writer.PutObjectAsync(
                            new PutObjectRequest
                            {
                                BucketName = "other",
                                Key = "a",
                                ContentBody = "a",
                            }
                        ),
                    () => writer.PutBucketAsync("new"),
                    () => writer.DeleteBucketAsync("mine"),
                    () => writer.CopyObjectAsync("hidden", "a", "mine", "b"),
                ]
        )
            Assert.Contains(await AwsSdkTests.CodeAsync(denied), (string[])["AccessDenied", "NoSuchBucket"]);

        // Who has no right to a bucket may be granted one of its objects.
        await owner.PutObjectAsync(
            new PutObjectRequest
            {
                BucketName = "other",
                Key = "b",
                ContentBody = "b",
                Grants =
                [
                    new S3Grant
                    {
                        Grantee = new S3Grantee { CanonicalUser = "reader" },
                        Permission = S3Permission.READ,
                    },
                ],
            }
        );
        (await reader.GetObjectAsync("other", "b")).Dispose();
        Assert.Contains(
            (await owner.GetObjectAclAsync(new GetObjectAclRequest { BucketName = "other", Key = "b" })).Grants,
            grant => grant.Grantee.CanonicalUser == "reader" && grant.Permission == S3Permission.READ
        );
        await owner.DeleteObjectAsync("other", "b");

        Assert.Equal((HttpStatusCode.OK, "ready\n"), await RumProcess.GetAsync(server.Port, "/health/ready"));
        string stats = (await RumProcess.GetAsync(server.Port, "/stats")).Text;
        Assert.Contains("\"objects\":1", stats);
        Assert.Contains("\"requests_refused\":6", stats);
        string metrics = (await RumProcess.GetAsync(server.Port, "/metrics")).Text;
        Assert.Contains("\nrum_s3_requests_refused_total 6\n", metrics);
        MetricsTable.Check(metrics, "rum_s3_");

        (int exit, string keys, string errors) = await server.RunAsync("user", "add", "bob", "mine=read");
        Assert.True(exit == 0, errors);
        Assert.Empty(errors);
        string secret = keys.Split(' ')[^1];
        using AmazonS3Client bob = server.Client("bob", secret);
        (await bob.GetObjectAsync("mine", "a")).Dispose();
        Assert.Equal("AccessDenied", await AwsSdkTests.CodeAsync(() => bob.DeleteObjectAsync("mine", "a")));
        var client = new SignedClient(new Uri(server.Url), new AccessKey(S3Process.Key, S3Process.Secret));
        Assert.Equal(
            (200, "bob mine=read\nreader mine=read\ntestkey everything\nwriter mine=write other=read\n"),
            await client.AskAsync(HttpMethod.Get, "/_/users")
        );
        Assert.Equal(409, (await client.AskAsync(HttpMethod.Delete, "/_/users/reader")).Status);
        Assert.Equal(
            403,
            (
                await new SignedClient(new Uri(server.Url), new AccessKey("bob", secret)).AskAsync(
                    HttpMethod.Get,
                    "/_/users"
                )
            ).Status
        );
        (exit, keys, errors) = await server.RunAsync("user", "add", "bob", "--secret", secret.Trim());
        Assert.Equal((0, $"access key bob\nsecret key {secret}"), (exit, keys));
        Assert.Contains("bob is an owner", errors);
        Assert.Contains("can read --secret; use --secret-file", errors);
        await File.WriteAllTextAsync(directory.File("secret"), secret.Trim() + "\n");
        (exit, keys, errors) = await server.RunAsync("user", "add", "bob", "--secret-file", directory.File("secret"));
        Assert.Equal((0, $"access key bob\nsecret key {secret}"), (exit, keys));
        Assert.DoesNotContain("warning", errors);
        Assert.Equal("00000000\n", await File.ReadAllTextAsync($"/proc/{server.Id}/coredump_filter"));
        Assert.Equal(
            200,
            (
                await new SignedClient(new Uri(server.Url), new AccessKey("bob", secret.Trim())).AskAsync(
                    HttpMethod.Get,
                    "/_/users"
                )
            ).Status
        );
        Assert.Equal(204, (await client.AskAsync(HttpMethod.Delete, "/_/users/bob")).Status);
        Assert.Equal("InvalidAccessKeyId", await AwsSdkTests.CodeAsync(() => bob.GetObjectAsync("mine", "a")));
    }

    [Fact]
    public async Task Wrong_settings_are_named()
    {
        using var directory = new TemporaryDirectory();
        await File.WriteAllTextAsync(directory.File("keys"), "lonely\nwho secret mine=all\n");
        using S3Process server = S3Process.Start("--keys", directory.File("keys"), "--secret-key", "short");
        Assert.Equal(2, await server.ExitAsync());
        Assert.Contains("access-key and secret-key", server.Errors);
        Assert.Contains("can read --secret-key; use RUM_S3_SECRET_KEY", server.Errors);
        using S3Process second = S3Process.Start("--keys", directory.File("keys"));
        Assert.Equal(2, await second.ExitAsync());
        Assert.Contains(":1: the access key must be followed", second.Errors);
        Assert.Contains(":2: 'mine=all'", second.Errors);
    }
}
