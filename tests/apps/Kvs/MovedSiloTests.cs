using Rum.Servers;

namespace Rum.Tests;

/// <summary>A server whose silo has a host name, and another address after each start.</summary>
public sealed class MovedSiloTests : IDisposable
{
    private const string Password = "a password for this test";

    private readonly TemporaryDirectory _directory = new();
    private readonly int _siloPort = Ports.Free(),
        _port = Ports.Free();

    [Fact]
    [Trait("kind", "long")]
    public async Task It_exits_when_its_pages_are_gone_and_its_successor_has_the_snapshot()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "only root may give a process names of its own");
        File.WriteAllText(_directory.File("machines.csv"), $"silos:{_siloPort}\n");
        // DNS is stale when the server starts.
        Resolve(9);
        using Pod first = StartSilo(1, "--init");
        using Pod server = StartServer();
        await server.SaysAsync($"more for the silos: no silo answers at 127.0.3.9:{_siloPort}");
        Resolve(1);
        await server.SaysAsync("serves at");
        using (RespConnection client = Connect())
            Assert.Equal("+OK\n", client.Ask("SET", "kept", "1"));

        Assert.Equal(0, await first.StopAsync());
        using Pod second = StartSilo(2);
        Resolve(2);
        Assert.Equal(1, await server.ExitAsync());
        Assert.Contains("Restart it", server.Said);

        using Pod successor = StartServer();
        await successor.SaysAsync("serves at");
        using (RespConnection client = Connect())
            Assert.Equal("$1\n1\n", client.Ask("GET", "kept"));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(4, true)]
    [InlineData(5, false)]
    public void It_fails_its_liveness_probe_after_five_minutes_without_silos(int minutes, bool live) =>
        Assert.Equal(live, new ServerState(true, false, "", TimeSpan.FromMinutes(minutes)).IsLive);

    public void Dispose() => _directory.Dispose();

    // Over IPv4, which a server at [::] accepts too.
    private RespConnection Connect()
    {
        var client = new RespConnection(_port);
        Assert.Equal("+OK\n", client.Ask("AUTH", Password));
        return client;
    }

    // Written in place, so that running processes see it.
    private void Resolve(int host) => File.WriteAllText(_directory.File("hosts"), $"127.0.3.{host} silos\n");

    private Pod StartSilo(int host, params string[] more) =>
        new(
            _directory,
            "rum",
            [
                "silo",
                "run",
                "--name",
                "silo",
                "--self",
                $"127.0.3.{host}:{_siloPort}",
                "--data",
                _directory.File("data"),
                "--memory",
                "256M",
                "--transport",
                "udp",
                "--http",
                "off",
                "--plane",
                "static",
                "--security",
                "none",
                "--snapshot-on-stop",
                .. more,
            ]
        );

    private Pod StartServer() =>
        new(
            _directory,
            "rum-kvs",
            ["--port", $"{_port}", "--bind", "::", "--memory", "64M", "--commit", "each", "--http", "off"]
        );

    /// <summary>A process with its own /etc/hosts.</summary>
    private sealed class Pod(TemporaryDirectory directory, string program, string[] arguments)
        : TestProcess(
            "unshare",
            [
                "-m",
                "sh",
                "-c",
                "mount --bind \"$0\" /etc/hosts && exec \"$@\"",
                directory.File("hosts"),
                "dotnet",
                Path.Combine(AppContext.BaseDirectory, $"{program}.dll"),
                .. arguments,
                "--machines",
                directory.File("machines.csv"),
            ],
            new Dictionary<string, string> { ["RUM_KVS_PASSWORD"] = Password }
        );
}
