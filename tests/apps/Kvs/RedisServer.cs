namespace Rum.Tests;

/// <summary>Debian's redis-server, to compare with.</summary>
internal sealed class RedisServer : TestProcess
{
    private const string Program = "/usr/bin/redis-server";

    private RedisServer(int port, string directory, string[] more)
        : base(
            Program,
            [
                "--port",
                $"{port}",
                "--bind",
                "127.0.0.1",
                "--save",
                "",
                "--appendonly",
                "no",
                // As in rum-kvs. On a busy machine any command can be slow.
                "--slowlog-log-slower-than",
                "-1",
                "--dir",
                directory,
                .. more,
            ],
            // SORT ALPHA follows the locale.
            new Dictionary<string, string> { ["LC_ALL"] = "C" }
        ) => Port = port;

    public int Port { get; }

    public static bool IsInstalled => File.Exists(Program);

    /// <summary>Skips the test where there is none.</summary>
    public static void Require() => Needs.Installed(IsInstalled, "redis-server");

    /// <summary>Starts one, or skips the test where there is none.</summary>
    public static async Task<RedisServer> StartAsync(string directory, params string[] more)
    {
        Require();
        var server = new RedisServer(Ports.Free(), directory, more);
        await server.SaysAsync("Ready to accept connections");
        return server;
    }
}
