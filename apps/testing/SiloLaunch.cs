using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Rum.Core;

namespace Rum.Testing;

/// <summary>
/// How to run the packaged <c>rum silo run --dev</c> on free loopback ports, and how its clients find it. It owns a
/// temporary machines file. The silo is a process of its own, because its host could not use plain loads.
/// </summary>
internal sealed class SiloLaunch : IDisposable
{
    public const long DefaultMemoryBytes = 1L << 30;

    private const int GatewayOffset = 40,
        MapOffset = 60,
        HttpOffset = 80;

    // Below the ephemeral range, so that no client takes a port while the silo starts.
    private const int FirstPort = 10_000,
        LastPort = 32_000;

    private readonly int _port;
    private readonly Lazy<string> _machines;

    public SiloLaunch(long memoryBytes)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(memoryBytes, 1L << 20);
        SupportedPlatform.Require("A silo");
        _port = FindPort();
        Arguments = [FindProgram(), "silo", "run", "--dev", "--self", Endpoint, "--memory", $"{memoryBytes}"];
        _machines = new(() =>
        {
            string file = Path.GetTempFileName();
            File.WriteAllLines(file, [Endpoint]);
            return file;
        });
    }

    /// <summary>The dotnet that runs this process. A self-contained program uses that of the PATH.</summary>
    public static string Command =>
        Path.GetFullPath("../../../dotnet", RuntimeEnvironment.GetRuntimeDirectory()) is var own && File.Exists(own)
            ? own
            : "dotnet";

    /// <summary>Variables that the silo must not inherit, because they are meant for another cluster.</summary>
    public static IEnumerable<string> ForeignVariables =>
        Environment
            .GetEnvironmentVariables()
            .Keys.Cast<string>()
            .Where(static name => name.StartsWith("RUM_", StringComparison.Ordinal));

    public string[] Arguments { get; }

    public string Endpoint => $"127.0.0.1:{_port}";

    public string MapEndpoint => $"127.0.0.1:{_port + MapOffset}";

    public Uri Dashboard => new($"http://127.0.0.1:{_port + HttpOffset}/dashboard/");

    public string ConnectionString => $"Silos={Endpoint}";

    public string MachinesFile => _machines.Value;

    /// <summary>These make it a client's default. Without a key file, a client finds the development key.</summary>
    public (string Name, string Value)[] ClientVariables => [("RUM_MACHINES", MachinesFile), ("RUM_KEY_FILE", "")];

    public void Dispose()
    {
        if (_machines.IsValueCreated)
            File.Delete(MachinesFile);
    }

    // A project reference to apps/rum puts it into the application's own folder.
    private static string FindProgram() =>
        ((string[])["rum-silo/rum.dll", "rum.dll"])
            .Select(static file => Path.Combine(AppContext.BaseDirectory, file))
            .FirstOrDefault(File.Exists)
        ?? throw new FileNotFoundException(
            $"The silo is missing from {AppContext.BaseDirectory}rum-silo. Reference the package Rum.Testing with its "
                + "buildTransitive assets, or the project apps/rum."
        );

    private static int FindPort()
    {
        for (int tries = 0; tries < 1000; tries++)
        {
            int port = Random.Shared.Next(FirstPort, LastPort);
            int[] tcp = [port, port + GatewayOffset, port + MapOffset, port + HttpOffset];
            if (IsFree(port, SocketType.Dgram) && tcp.All(static it => IsFree(it, SocketType.Stream)))
                return port;
        }
        throw new IOException($"No port from {FirstPort} to {LastPort} can be bound. Check that 127.0.0.1 is up.");
    }

    private static bool IsFree(int port, SocketType type)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, type, ProtocolType.Unspecified);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
