using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging.Abstractions;
using Rum.Silo.Http;

namespace Rum.Cluster.Tests.Http;

public sealed class WildcardAddressTests
{
    [Theory]
    [InlineData("0.0.0.0")]
    [InlineData("::")]
    public async Task Either_wildcard_answers_on_both_families(string wildcard)
    {
        Assert.SkipUnless(Socket.OSSupportsIPv6, "This machine has no IPv6.");
        int port = Ports.Free();
        await using var pages = new WebPages(
            new IPEndPoint(IPAddress.Parse(wildcard), port),
            "",
            static app => app.MapGet("/health/live", static () => "live"),
            NullLoggerFactory.Instance,
            Eventually.Patience
        );
        await pages.StartAsync(default);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Assert.Equal("live", await http.GetStringAsync($"http://127.0.0.1:{port}/health/live"));
        Assert.Equal("live", await http.GetStringAsync($"http://[::1]:{port}/health/live"));
    }
}
