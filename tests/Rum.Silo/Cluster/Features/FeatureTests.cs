using System.Net;
using System.Net.Sockets;
using System.Text;
using Amazon.S3;
using Rum.Cluster.Tests.Documents;
using Rum.Cluster.Tests.Mounts;
using Rum.Cluster.Tests.Programs;

namespace Rum.Cluster.Tests.Features;

/// <summary>One scenario for each feature of the README, each as its own tenant of one cluster.</summary>
public sealed class FeatureTests : IClassFixture<UserCluster>, IDisposable
{
    private readonly UserCluster _cluster;
    private readonly TemporaryDirectory _directory;
    private readonly CancellationTokenSource _timeout = new(2 * Eventually.Patience);

    public FeatureTests(UserCluster cluster)
    {
        UserCluster.Require();
        (_cluster, _directory) = (cluster, new());
    }

    public void Dispose()
    {
        _directory.Dispose();
        _timeout.Dispose();
    }

    [Fact]
    public async Task The_C_example_runs_with_a_key_and_within_its_quota()
    {
        string key = await _cluster.TenantAsync("c"),
            source = _directory.File("program.c");
        File.WriteAllText(source, SampleSilo.Block("README.md", "c"));
        await _cluster.RunAsync($"gcc '{source}' -o program $(pkg-config --cflags --libs rum)");
        Assert.Equal("42 42", await _cluster.RunAsync("./program", key));
        Assert.Contains("key", await _cluster.RunAsync("! RUM_START_TIMEOUT=5 ./program 2>&1", key: ""));
        await _cluster.RunAsync("rum tenant quota c --memory 64M");
        Assert.Contains("quota", await _cluster.RunAsync("! ./program 2>&1", key));
    }

    [Fact]
    public async Task A_program_publishes_and_follows_a_name()
    {
        string key = await _cluster.TenantAsync("publisher"),
            source = Path.Combine(Repository.Root, "tests/Rum.Silo/Cluster/Programs/versions.c");
        await _cluster.RunAsync($"gcc '{source}' -o versions $(pkg-config --cflags --libs rum)");
        Assert.EndsWith("ok calls", await _cluster.RunAsync("./versions calls", key));
    }

    [Fact]
    public async Task The_CSharp_example_leaves_its_named_segment()
    {
        string key = await _cluster.TenantAsync("csharp"),
            program = await CSharpProgram.CompileAsync(SampleSilo.Block("README.md", "csharp"), _directory);
        Assert.Equal("42", await _cluster.RunAsync($"dotnet '{program}'", key));
        Assert.Contains("hello", await _cluster.RunAsync("rum segment list"));
    }

    [Fact]
    public async Task An_unmodified_program_sorts_more_than_its_cache_holds()
    {
        Needs.FaultsInSystemCalls();
        string statistics = await _cluster.RunAsync(
            """
            seq 1000000 | tac > numbers
            rum run --require --stats --cache 24M -- sort -n -S 128M -o sorted numbers 2>&1
            seq 1000000 | cmp - sorted
            """,
            await _cluster.TenantAsync("job")
        );
        Assert.Matches(@"evictions +[1-9]", statistics);
    }

    [Fact]
    public async Task A_mounted_directory_is_published_and_followed()
    {
        await using MountRig rig = await MountRig.StartAsync(_cluster, "mount");
        string read = await rig.RunAsync(
            """
            rum mount scratch work
            mkdir work/model
            echo 42 > work/model/weights
            rum publish model work/model > /dev/null
            rum umount work
            rum mount --follow model followed
            cat followed/current/weights
            """
        );
        Assert.Equal("42", read);
    }

    [Fact]
    public async Task A_shared_map_has_the_same_entries_through_two_clients()
    {
        string key = await _cluster.TenantAsync("map");
        using var map = new RumSharedMap(
            new()
            {
                Name = "fruit",
                Endpoints = $"127.0.0.1:{_cluster.Port + 60}",
                KeyFile = key,
            }
        );
        await _cluster.RunAsync("""echo '{"key":"a","text":"apple"}' > fruit; rum map import fruit fruit""", key);
        Assert.Equal("apple"u8.ToArray(), (await map.GetAsync("a"))?.Value);
        await map.SetAsync("b", "pear"u8.ToArray());
        Assert.Equal("pear", await _cluster.RunAsync("rum map get fruit b", key));
    }

    [Fact]
    public async Task A_disk_keeps_a_block_across_a_restart_of_its_server()
    {
        // NBD: the client's flags and the option EXPORT_NAME; a request's magic; its cookie, offset and length.
        const string Open = "00000003" + "49484156454F5054" + "00000001" + "00000004" + "6469736B",
            Request = "25609513",
            Block = "0000000000000007" + "0000000000100000" + "00001000";
        const int HandshakeBytes = 28;
        byte[] done = Convert.FromHexString("67446698" + "00000000" + "0000000000000007"),
            block = new byte[4096];
        new Random(1).NextBytes(block);
        string key = await _cluster.TenantAsync("disk"),
            socket = _directory.File("nbd");
        await ServeAsync([.. Convert.FromHexString(Open + Request + "00000001" + Block), .. block], done);
        await ServeAsync(Convert.FromHexString(Open + Request + "00000000" + Block), [.. done, .. block]);

        async Task ServeAsync(byte[] request, byte[] expected)
        {
            using TestProcess server = _cluster.Start($"rum disk serve disk --size 1G --socket '{socket}'", key);
            await server.SaysAsync("Serving disk");
            byte[] reply = await ExchangeAsync(
                new UnixDomainSocketEndPoint(socket),
                request,
                HandshakeBytes + expected.Length
            );
            Assert.Equal(expected, reply[HandshakeBytes..]);
            Assert.True(await server.StopAsync() == 0, server.Said);
        }
    }

    [Fact]
    public async Task A_Redis_key_outlives_its_server()
    {
        string key = await _cluster.TenantAsync("kvs");
        await ServeAsync("SET greeting hello\r\n", "+OK\r\n");
        await ServeAsync("GET greeting\r\n", "$5\r\nhello\r\n");

        async Task ServeAsync(string request, string expected)
        {
            var address = new IPEndPoint(IPAddress.Loopback, Ports.Free());
            using TestProcess server = _cluster.Start($"rum-kvs --memory 64M --port {address.Port}", key);
            await server.SaysAsync("serves at");
            byte[] reply = await ExchangeAsync(address, Encoding.ASCII.GetBytes(request), expected.Length);
            Assert.Equal(expected, Encoding.ASCII.GetString(reply));
            Assert.True(await server.StopAsync() == 0, server.Said);
        }
    }

    [Fact]
    public async Task An_S3_object_is_read_back_with_the_AWS_SDK()
    {
        int port = Ports.Free();
        using TestProcess server = _cluster.Start(
            $"env RUM_S3_ACCESS_KEY=test-owner RUM_S3_SECRET_KEY=not-a-secret-owner rum-s3 --port {port}",
            await _cluster.TenantAsync("s3")
        );
        await server.SaysAsync("serves at");
        using var client = new AmazonS3Client(
            "test-owner",
            "not-a-secret-owner",
            new AmazonS3Config
            {
                ServiceURL = $"http://127.0.0.1:{port}",
                ForcePathStyle = true,
                AuthenticationRegion = "us-east-1",
            }
        );
        string text = string.Join(' ', Enumerable.Range(0, 300_000));
        await client.PutBucketAsync("texts");
        await client.PutObjectAsync(
            new()
            {
                BucketName = "texts",
                Key = "numbers",
                ContentBody = text,
            }
        );
        using var stored = await client.GetObjectAsync("texts", "numbers");
        Assert.Equal(text, await new StreamReader(stored.ResponseStream).ReadToEndAsync());
        Assert.True(await server.StopAsync() == 0, server.Said);
    }

    [Fact]
    public async Task A_SQLite_table_outlives_its_program()
    {
        string sum = await _cluster.RunAsync(
            $"""
            gcc '{Repository.Root}/tests/Rum.Silo/Cluster/Programs/sql.c' -o sql -lsqlite3
            for statements in 'create table t(n); insert into t values (40), (2)' 'select sum(n) from t'; do
                ./sql '{UserCluster.Built}/lib/librum_sqlite' 'file:app/app.db?vfs=rum' "$statements"
            done
            """,
            await _cluster.TenantAsync("sqlite")
        );
        Assert.Equal("42", sum);
    }

    [Theory]
    [InlineData("/metrics", "rum_silo_ready 1")]
    [InlineData("/rum", "<title>RUM")]
    [InlineData("/dashboard/", "rum-dashboard.js")]
    public async Task A_silo_serves_its_HTTP_endpoints(string path, string expected)
    {
        string text = "";
        await Eventually.Async(
            async () => (text = (await RumProcess.GetAsync(_cluster.Port, path)).Text).Contains(expected),
            $"{path} has '{expected}'",
            () => text
        );
    }

    private async Task<byte[]> ExchangeAsync(EndPoint server, byte[] request, int replyBytes)
    {
        using var socket = new Socket(server.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(server, _timeout.Token);
        await using var stream = new NetworkStream(socket);
        await stream.WriteAsync(request, _timeout.Token);
        byte[] reply = new byte[replyBytes];
        await stream.ReadExactlyAsync(reply, _timeout.Token);
        return reply;
    }
}
