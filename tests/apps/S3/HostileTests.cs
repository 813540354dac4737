using System.Globalization;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Amazon.S3.Model;

namespace Rum.Tests;

/// <summary>Clients that are wrong, broken or slow hear what is wrong, and disturb nobody.</summary>
public sealed class HostileTests(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    [Theory]
    [InlineData(
        "GET / HTTP/1.1\r\nHost: a\r\nAuthorization: AWS4-HMAC-SHA256 nonsense\r\n\r\n",
        "400",
        "AuthorizationHeaderMalformed"
    )]
    [InlineData("GET /?X-Amz-Signature=1 HTTP/1.1\r\nHost: a\r\n\r\n", "400", "AuthorizationQueryParametersError")]
    [InlineData("GET / HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer x\r\n\r\n", "400", "InvalidRequest")]
    [InlineData("GET /b/%zz HTTP/1.1\r\nHost: a\r\n\r\n", "400", "")]
    [InlineData("GET /secret/key HTTP/1.1\r\nHost: a\r\n\r\n", "404", "NoSuchBucket")]
    [InlineData("BREW /pot HTTP/1.1\r\nHost: a\r\n\r\n", "405", "MethodNotAllowed")]
    [InlineData("nonsense\r\n\r\n", "400", "")]
    public async Task Broken_requests_are_refused(string request, string status, string code)
    {
        string answer = await AskAsync(request);
        Assert.StartsWith($"HTTP/1.1 {status}", answer);
        Assert.Contains(code, answer);
        Assert.DoesNotContain(" at Rum.", answer);
    }

    [Fact]
    public async Task Headers_of_megabytes_are_refused() =>
        Assert.StartsWith(
            "HTTP/1.1 431",
            await AskAsync($"GET / HTTP/1.1\r\nHost: a\r\nx-amz-meta-a: {new string('a', 2_000_000)}\r\n\r\n")
        );

    [Fact]
    public async Task A_clock_that_is_off_by_an_hour_is_named() =>
        Assert.Contains(
            "RequestTimeTooSkewed",
            await AskAsync(Signed("GET", "/", "", DateTimeOffset.UtcNow.AddHours(-1)))
        );

    [Theory]
    [InlineData("<Delete>", "MalformedXML")]
    [InlineData("<Other/>", "MalformedXML")]
    [InlineData("", "MalformedXML")]
    public async Task Absurd_documents_are_refused(string document, string code) =>
        Assert.Contains(code, await AskAsync(Signed("POST", "/absurd", "delete=", DateTimeOffset.UtcNow, document)));

    [Fact]
    public async Task A_document_reads_no_file_of_the_servers_machine()
    {
        const string secret = "not for clients";
        using var directory = new TemporaryDirectory();
        await File.WriteAllTextAsync(directory.File("secret"), secret);
        string document =
            "<!DOCTYPE a [<!ENTITY x SYSTEM "
            + $"\"file://{directory.File("secret")}\">]><Delete><Object><Key>&x;</Key></Object></Delete>";
        string answer = await AskAsync(Signed("POST", "/absurd", "delete=", DateTimeOffset.UtcNow, document));
        Assert.Contains("MalformedXML", answer);
        Assert.DoesNotContain(secret, answer);
    }

    [Fact]
    public async Task Deeply_nested_documents_end_nothing()
    {
        string document =
            string.Concat(Enumerable.Repeat("<a>", 200_000)) + string.Concat(Enumerable.Repeat("</a>", 200_000));
        Assert.Contains(
            "MalformedXML",
            await AskAsync(Signed("POST", "/absurd", "delete=", DateTimeOffset.UtcNow, document))
        );
        Assert.False(fixture.Server.HasExited);
    }

    [Fact]
    public async Task A_body_that_ends_too_early_leaves_nothing()
    {
        using var client = fixture.Server.Client();
        await client.PutBucketAsync("early");
        string request = Signed("PUT", "/early/a", "", DateTimeOffset.UtcNow, new string('x', 100_000));
        using (TcpClient connection = await ConnectAsync())
        {
            await connection.GetStream().WriteAsync(Encoding.Latin1.GetBytes(request[..^50_000]));
        }
        Assert.Equal("NoSuchKey", await AwsSdkTests.CodeAsync(() => client.GetObjectAsync("early", "a")));
    }

    [Fact]
    public async Task A_client_that_sends_next_to_nothing_is_cut_off_and_others_are_served()
    {
        using var client = fixture.Server.Client();
        await client.PutBucketAsync("slow");
        // What is missing never comes, which is even less than a byte a second.
        Task<string> slow = AskAsync(
            Signed("PUT", "/slow/a", "", DateTimeOffset.UtcNow, new string('x', 1000))[..^999]
        );
        await client.PutObjectAsync(
            new PutObjectRequest
            {
                BucketName = "slow",
                Key = "b",
                ContentBody = "b",
            }
        );
        Assert.Equal(
            "b",
            Assert
                .Single((await client.ListObjectsV2Async(new ListObjectsV2Request { BucketName = "slow" })).S3Objects)
                .Key
        );
        string answer = await slow;
        Assert.StartsWith("HTTP/1.1 408", answer);
        Assert.Contains("<Code>RequestTimeout</Code>", answer);
    }

    private static string Signed(string method, string path, string query, DateTimeOffset time, string body = "")
    {
        string date = time.UtcDateTime.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture),
            scope = $"{date[..8]}/us-east-1/s3/aws4_request",
            hash = Hash(body);
        string canonical =
            $"{method}\n{path}\n{query}\nhost:a\nx-amz-content-sha256:{hash}\nx-amz-date:{date}\n"
            + $"\nhost;x-amz-content-sha256;x-amz-date\n{hash}";
        byte[] key = Encoding.ASCII.GetBytes("AWS4" + S3Process.Secret);
        foreach (string part in scope.Split('/'))
            key = HMACSHA256.HashData(key, Encoding.ASCII.GetBytes(part));
        string signature = Convert.ToHexStringLower(
            HMACSHA256.HashData(key, Encoding.ASCII.GetBytes($"AWS4-HMAC-SHA256\n{date}\n{scope}\n{Hash(canonical)}"))
        );
        return $"{method} {path}{(query.Length > 0 ? "?" + query : "")} HTTP/1.1\r\nHost: a\r\n"
            + $"x-amz-content-sha256: {hash}\r\nx-amz-date: {date}\r\n"
            + $"Authorization: AWS4-HMAC-SHA256 Credential={S3Process.Key}/{scope}, SignedHeaders=host;x-amz-co"
            + $"ntent-sha256;x-amz-date, Signature={signature}\r\nContent-Length: {body.Length}\r\n\r\n{body}";
    }

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(text)));

    private async Task<TcpClient> ConnectAsync()
    {
        var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", fixture.Server.Port);
        return client;
    }

    // The first answer, as far as it comes at once.
    private async Task<string> AskAsync(string request)
    {
        using TcpClient client = await ConnectAsync();
        NetworkStream stream = client.GetStream();
        Task sending = stream.WriteAsync(Encoding.Latin1.GetBytes(request)).AsTask();
        var answer = new StringBuilder();
        byte[] buffer = new byte[16384];
        using var patience = new CancellationTokenSource(Eventually.Patience);
        while (!answer.ToString().Contains("</Error>") && !answer.ToString().Contains("Content-Length: 0\r\n\r\n"))
        {
            int bytes;
            try
            {
                bytes = await stream.ReadAsync(buffer, patience.Token);
            }
            catch (IOException)
            {
                break;
            }
            if (bytes == 0)
                break;
            answer.Append(Encoding.Latin1.GetString(buffer, 0, bytes));
        }
        await sending.ContinueWith(static _ => { }, TaskScheduler.Default);
        return answer.ToString();
    }
}
