using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Rum.Grains.Dashboard;
using Rum.Silo.Configuration;

namespace Rum.Grains.Tests.Processes;

/// <summary>Who sees the dashboard of a silo that has neither a token nor a password in its settings.</summary>
public sealed class DashboardLoginTests
{
    [Theory]
    [InlineData("localhost:8080", "none", "document", "/dashboard/", true)]
    [InlineData("127.0.0.1:7480", "same-origin", "empty", "/dashboard/GrainState", true)]
    [InlineData("127.0.0.1:7480", "cross-site", "document", "/dashboard/", true)]
    [InlineData("127.0.0.1:7480", "cross-site", "document", "/dashboard/GrainState", false)]
    [InlineData("127.0.0.1:7480", "cross-site", "image", "/dashboard/GrainState", false)]
    [InlineData("127.0.0.1:7480", "same-site", "iframe", "/dashboard/", false)]
    [InlineData("other.example:7480", "same-origin", "empty", "/dashboard/", false)]
    public void The_silos_user_needs_no_password_unless_another_site_makes_the_request(
        string host,
        string site,
        string destination,
        string path,
        bool admitted
    )
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port);
        using Socket accepted = listener.AcceptSocket();
        HttpContext context = Request((IPEndPoint)accepted.RemoteEndPoint!, (IPEndPoint)accepted.LocalEndPoint!);
        context.Request.Host = new HostString(host);
        context.Request.Path = path;
        context.Request.Headers["Sec-Fetch-Site"] = site;
        context.Request.Headers["Sec-Fetch-Dest"] = destination;
        Assert.Equal(admitted, Login(new Lines()).Admits(context));
    }

    [Theory]
    [InlineData("192.0.2.1:50000")]
    [InlineData("127.0.0.1:1")]
    public void Any_other_peer_needs_the_generated_password(string peer)
    {
        var log = new Lines();
        DashboardLogin login = Login(log);
        Assert.Equal(
            "status page: http://127.0.0.1:7480/rum, Orleans dashboard: http://127.0.0.1:7480/dashboard/",
            log.All[0]
        );
        HttpContext context = Request(IPEndPoint.Parse(peer), IPEndPoint.Parse("127.0.0.1:7480"));
        context.Request.Host = new HostString("localhost");
        Assert.False(login.Admits(context));
        context.Request.Headers.Authorization = Basic("wrong");
        Assert.False(login.Admits(context));
        context.Request.Headers.Authorization = Basic(log.All[1].Split(' ')[^1]);
        Assert.True(login.Admits(context));
    }

    private static string Basic(string password) =>
        $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"rum:{password}"))}";

    private static DashboardLogin Login(ILogger log) =>
        new(
            new SiloSettings
            {
                Self = IPEndPoint.Parse("127.0.0.1:7400"),
                Silos = [],
                Name = "one",
                Http = IPEndPoint.Parse("127.0.0.1:7480"),
            },
            log
        );

    private static DefaultHttpContext Request(IPEndPoint peer, IPEndPoint own) =>
        new()
        {
            Connection =
            {
                RemoteIpAddress = peer.Address,
                RemotePort = peer.Port,
                LocalIpAddress = own.Address,
                LocalPort = own.Port,
            },
        };

    private sealed class Lines : ILogger
    {
        public List<string> All { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => All.Add(formatter(state, exception));
    }
}
