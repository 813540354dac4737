namespace Rum.Tests;

/// <summary>The real <c>rum-kvs</c> as a process of its own.</summary>
internal sealed class KvsProcess : TestProcess
{
    private KvsProcess(int port, IEnumerable<string> arguments, params string[] command)
        : base(
            "dotnet",
            [Path.Combine(AppContext.BaseDirectory, "rum-kvs.dll"), .. command, "--port", $"{port}", .. arguments],
            new Dictionary<string, string>()
        ) => Port = port;

    public int Port { get; }

    public string Errors => StandardError;

    /// <summary>Starts one that need not come to serve.</summary>
    public static KvsProcess Start(params string[] arguments) => new(Ports.Free(), arguments);

    /// <summary>Starts a command that is a client of a server.</summary>
    public static KvsProcess StartClient(int port, params string[] command) => new(port, [], command);

    /// <summary>
    /// Starts one on a cluster, with little memory unless it is told otherwise, and waits until clients can come.
    /// </summary>
    public static async Task<KvsProcess> ServeAsync(TestCluster cluster, params string[] arguments)
    {
        string[] memory = arguments.Contains("--memory") ? [] : ["--memory", "64M"];
        KvsProcess server = Start(["--machines", cluster.Machines, .. memory, .. arguments]);
        try
        {
            await server.SaysAsync("serves at");
            return server;
        }
        catch
        {
            server.Dispose();
            throw;
        }
    }
}
