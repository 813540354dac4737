using System.Net;
using Rum.FastPath.Keys;

namespace Rum.Tests;

/// <summary>A silo that starts as a new cluster each time, at one address.</summary>
internal sealed class DevelopmentSilo : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly string? _plane;
    private RumProcess? _process;
    private int _starts;

    public DevelopmentSilo(string? plane = null)
    {
        _plane = plane;
        File.WriteAllText(Machines, $"{Address}\n");
    }

    public IPEndPoint Address { get; } = new(IPAddress.Loopback, Ports.Free());

    public bool HasKey { get; init; } = true;

    public string Machines => _directory.File("machines.csv");

    /// <summary>
    /// Starts it with --dev, after killing the one before. A new key is left where programs find that of a
    /// development silo; the shared development key stays as it is.
    /// </summary>
    public async Task StartAsync(bool newKey = false)
    {
        await KillAsync();
        string[] arguments = ["silo", "run", "--dev", "--self", $"{Address}", "--memory", "512M"];
        if (_plane is not null)
            arguments = [.. arguments, "--plane", _plane];
        if (!HasKey)
            arguments = [.. arguments, "--security", "none"];
        string key = _directory.File($"{++_starts}.key");
        if (newKey)
        {
            ClusterKeys.Create(key);
            arguments = [.. arguments, "--key-file", key];
            Assert.True(NearbyKeys.TryOffer(Address, key));
        }
        _process = RumProcess.Start(arguments);
        if (newKey)
        {
            // The silo withdraws any key at its address when it binds. Programs that reconnect need it right away.
            await Eventually.Async(() => NearbyKeys.Find([Address]) is null, "the silo withdraws the key");
            Assert.True(NearbyKeys.TryOffer(Address, key));
        }
        await (_plane is null ? _process.StartsPlaneAsync() : _process.ReadyAsync(Address.Port));
    }

    public async Task KillAsync()
    {
        if (_process is not { } process)
            return;
        _process = null;
        await process.KillAsync();
        process.Dispose();
    }

    public void Dispose()
    {
        _process?.Dispose();
        NearbyKeys.Withdraw(Address);
        _directory.Dispose();
    }
}
