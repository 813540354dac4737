using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Rum.S3.Http;

namespace Rum.Tests;

/// <summary>A request as it goes over the wire, a byte a letter, with whatever is wrong in it.</summary>
/// <param name="Method">GET, PUT ...</param>
/// <param name="Path">Not yet percent-encoded.</param>
/// <param name="Query">The same; name=value&amp;...</param>
/// <param name="Body">Its length is always said rightly: HTTP's own framing is the web server's business.</param>
internal sealed record RawRequest(string Method, string Path, string Query = "", string Body = "")
{
    public const string Algorithm = "AWS4-HMAC-SHA256";

    private static readonly ConditionalWeakTable<object, string> s_dates = [];

    /// <summary>
    /// The signing time. It is constant within a test, so that the parts of a request agree, and new for each test,
    /// because the server refuses a time that is 15 minutes old.
    /// </summary>
    public static string Date =>
        s_dates.GetValue((object?)TestContext.Current.Test ?? s_dates, static _ =>
            DateTime.UtcNow.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture)
        );

    public static string Scope => $"{Date[..8]}/us-east-1/s3/aws4_request";

    public ImmutableSortedDictionary<string, string> Headers { get; init; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    private string EncodedPath => PercentCode.Encode(Encoding.Latin1.GetBytes(Path), keepSlashes: true);

    private string EncodedQuery =>
        string.Join(
            '&',
            Query
                .Split('&', StringSplitOptions.RemoveEmptyEntries)
                .Select(static pair => pair.Split('=', 2))
                .Select(static pair => (Name: Encode(pair[0]), Value: Encode(pair.ElementAtOrDefault(1) ?? "")))
                .OrderBy(static pair => pair.Name, StringComparer.Ordinal)
                .Select(static pair => $"{pair.Name}={pair.Value}")
        );

    private IEnumerable<KeyValuePair<string, string>> AmzHeaders =>
        Headers.Where(static header => header.Key.StartsWith("x-amz-", StringComparison.Ordinal));

    private string SignedHeaders => string.Join(';', ["host", .. AmzHeaders.Select(static header => header.Key)]);

    private string Signature
    {
        get
        {
            string payload = Headers.GetValueOrDefault("x-amz-content-sha256", "UNSIGNED-PAYLOAD"),
                headers = string.Concat(
                    AmzHeaders.Select(static header =>
                        $"{header.Key}:{Regex.Replace(header.Value.Trim(' '), " +", " ")}\n"
                    )
                ),
                canonical = $"{Method}\n{EncodedPath}\n{EncodedQuery}\nhost:a\n{headers}\n{SignedHeaders}\n{payload}";
            return Sign($"{Algorithm}\n{Date}\n{Scope}\n{Hash(canonical)}");
        }
    }

    public static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.Latin1.GetBytes(text)));

    /// <summary>Version 4's signature of a text, by the owner's key.</summary>
    public static string Sign(string text)
    {
        byte[] key = Encoding.ASCII.GetBytes("AWS4" + S3Process.Secret);
        foreach (string part in (string[])[.. Scope.Split('/'), text])
            key = HMACSHA256.HashData(key, Encoding.Latin1.GetBytes(part));
        return Convert.ToHexStringLower(key);
    }

    public RawRequest With(string name, string value) => this with { Headers = Headers.SetItem(name, value) };

    /// <summary>With a signature in its header, which covers the host and the x-amz- headers that it has now.</summary>
    public RawRequest Signed(string key = S3Process.Key) =>
        With("x-amz-date", Date)
            .With(
                "authorization",
                $"{Algorithm} Credential={key}/{Scope}, SignedHeaders={SignedHeaders}, Signature={Signature}"
            );

    /// <summary>As a presigned URL of the owner.</summary>
    public RawRequest Presigned()
    {
        RawRequest link = this with
        {
            Query =
                $"{Query}&X-Amz-Algorithm={Algorithm}&X-Amz-Credential={S3Process.Key}/{Scope}&X-Amz-Date={Date}"
                + $"&X-Amz-Expires=3600&X-Amz-SignedHeaders={SignedHeaders}",
        };
        return link with { Query = $"{link.Query}&X-Amz-Signature={link.Signature}" };
    }

    /// <summary>With damage in one of its parts. The bucket stays.</summary>
    public RawRequest Damaged(Random random)
    {
        int key = Path.IndexOf('/', 1) + 1;
        string[] names = [.. Headers.Keys];
        while (true)
        {
            switch (random.Next(8))
            {
                case 0 when key > 0:
                    return this with { Path = Path[..key] + Fuzz.Mutate(Path[key..], random) };
                case 1 or 2 when Query.Length > 0:
                    return this with { Query = Fuzz.Mutate(Query, random) };
                case 3 or 4 or 5 when Body.Length > 0:
                    return this with { Body = Fuzz.Mutate(Body, random) };
                case 5 or 6 or 7 when names.Length > 0:
                    string name = names[random.Next(names.Length)];
                    return With(name, Fuzz.Mutate(Headers[name], random).Replace('\r', ' ').Replace('\n', ' '));
            }
        }
    }

    /// <summary>Status and body of the answer; 0: there was none.</summary>
    public (int Status, string Body) Ask(int port)
    {
        (int status, _, string body) = Send(port);
        return (status, body);
    }

    /// <summary>The same with the lines before the body.</summary>
    public (int Status, string Head, string Body) Send(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.ReceiveTimeout = (int)Eventually.Patience.TotalMilliseconds;
        socket.Connect(IPAddress.Loopback, port);
        socket.Send(Encoding.Latin1.GetBytes(ToString()));
        var said = new StringBuilder();
        byte[] part = new byte[16384];
        try
        {
            for (int count; (count = socket.Receive(part)) > 0; )
                said.Append(Encoding.Latin1.GetString(part, 0, count));
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionReset)
        {
            // Refused before all was read.
        }
        string[] answer = said.ToString().Split("\r\n\r\n", 2);
        return answer.Length < 2
            ? (0, "", "")
            : (int.Parse(answer[0].AsSpan("HTTP/1.1 ".Length, 3)), answer[0] + "\r\n", answer[1]);
    }

    public override string ToString() =>
        $"{Method} {EncodedPath}?{EncodedQuery} HTTP/1.1\r\nHost: a\r\nConnection: close\r\n"
        + string.Concat(Headers.Select(static header => $"{header.Key}: {header.Value}\r\n"))
        + $"Content-Length: {Body.Length}\r\n\r\n{Body}";

    private static string Encode(string text) => PercentCode.Encode(Encoding.Latin1.GetBytes(text), keepSlashes: false);
}
