using System.Diagnostics;
using System.Globalization;
using System.Net;
using Rum.Core.Council;
using Rum.FastPath.Keys;
using Rum.Silo.Council;

namespace Rum.Bench;

/// <summary>Several silos as processes, of which the first decides; gone when disposed.</summary>
internal sealed class BenchCluster : IDisposable
{
    private static readonly string[] Founding = ["--init", "--copies=1"];

    // More aren't asked for by itself.
    private const int CouncilMax = 3;
    private static readonly TimeSpan StartPatience = TimeSpan.FromSeconds(60);

    private readonly string _directory;
    private readonly int[] _ports;
    private readonly List<SiloProcess> _silos = [];
    private readonly List<List<string>> _arguments = [];
    private readonly int _voters;
    private readonly BenchWire? _wire;

    private BenchCluster(string directory, int[] ports, int voters, BenchWire? wire) =>
        (_directory, _ports, _voters, _wire) = (directory, ports, voters, wire);

    /// <summary>How many there are.</summary>
    public int Count => _ports.Length;

    public string MachinesFile => Path.Combine(_directory, "machines.csv");

    /// <summary>The key file of silos at the end of a wire; others have none.</summary>
    public string KeyFile => Path.Combine(_directory, "cluster.key");

    /// <summary>For the accounting of foreign CPU time.</summary>
    public string ProcessIds => string.Join(',', _silos.Select(silo => silo.Id));

    /// <summary>
    /// Starts them and waits until all are members, and of the <paramref name="council"/> where they are to decide
    /// together; else the first decides alone. With a <paramref name="wire"/>, they run at its far end and have keys.
    /// </summary>
    public static BenchCluster Start(
        int silos,
        string transport,
        int? cpu,
        bool council = false,
        string memory = "512M",
        string? plane = null,
        BenchWire? wire = null
    )
    {
        int[] ports = FreePorts.Silos(silos);
        var cluster = new BenchCluster(
            Directory.CreateTempSubdirectory("rum-bench-cluster-").FullName,
            ports,
            council ? Math.Min(silos, CouncilMax) : 1,
            wire
        );
        try
        {
            File.WriteAllLines(cluster.MachinesFile, Enumerable.Range(0, silos).Select(cluster.Endpoint));
            if (wire is not null)
                ClusterKeys.Create(cluster.KeyFile);
            for (int i = 0; i < silos; i++)
            {
                List<string> arguments =
                [
                    "silo",
                    "run",
                    "--machines",
                    cluster.MachinesFile,
                    "--self",
                    cluster.Endpoint(i),
                    "--memory",
                    memory,
                    "--transport",
                    transport == "udp" ? "udp" : "auto",
                    .. plane is null ? [] : (string[])["--plane", plane],
                    "--http",
                    "off",
                    "--log-level",
                    "warn",
                    // The steps choose their copies, take their snapshots and stop their silos themselves.
                    .. (string[])["--snapshot-every", "0s", "--snapshot-on-stop", "false", "--hand-over", "0s"],
                ];
                if (i == 0 || council)
                    arguments.AddRange(["--data", Path.Combine(cluster._directory, $"data-{i}")]);
                if (i == 0)
                    arguments.AddRange(Founding);
                if (cpu is int pinned)
                    arguments.AddRange(["--cpu", pinned.ToString(CultureInfo.InvariantCulture)]);
                arguments.AddRange(wire is null ? ["--security", "none"] : ["--key-file", cluster.KeyFile]);
                cluster._arguments.Add(arguments);
                cluster._silos.Add(SiloProcess.Start($"silo-{i + 1}", "", arguments, wire?.AtSilo));
            }
            cluster.WaitUntilWhole();
            return cluster;
        }
        catch
        {
            cluster.Dispose();
            throw;
        }
    }

    /// <summary>Waits until all are members, and one Orleans cluster if they run that plane.</summary>
    public void WaitUntilWhole()
    {
        if (_wire is null)
        {
            WaitAsync().GetAwaiter().GetResult();
            return;
        }
        _wire.RunAtProgram([
            .. (string[])["env", $"{ProcessKeys.Variable}={KeyFile}", .. SiloProcess.Self, "cluster", "wait"],
            .. (string[])["--machines", MachinesFile, "--silos", $"{Count}", "--for", $"{StartPatience.TotalSeconds}s"],
        ]);
    }

    /// <summary>Where a silo is.</summary>
    public string Endpoint(int silo) => $"{(_wire is null ? "127.0.0.1" : BenchWire.SiloAddress)}:{_ports[silo]}";

    /// <summary>The snapshot directory of a silo that has a disk.</summary>
    public string Snapshots(int silo) => Path.Combine(_directory, $"data-{silo}", "snapshots");

    /// <summary>The process of a silo.</summary>
    public int ProcessId(int silo) => _silos[silo].Id;

    /// <summary>Ends one as kill -9 does; nothing where it has ended.</summary>
    public void Kill(int silo) => _silos[silo].Kill();

    /// <summary>Starts one that has ended; it begins empty. It is not waited for.</summary>
    public void Restart(int silo)
    {
        _silos[silo].StopAsync().GetAwaiter().GetResult();
        List<string> again = [.. _arguments[silo].Where(static it => !Founding.Contains(it))];
        _silos[silo] = SiloProcess.Start($"silo-{silo + 1}", "", again, _wire?.AtSilo);
    }

    /// <summary>A way to the council, whoever leads it.</summary>
    public RemoteCouncil Council(TimeSpan patience) =>
        new([.. _ports.Select(static port => new IPEndPoint(IPAddress.Loopback, port))], patience);

    /// <inheritdoc/>
    public void Dispose()
    {
        // Each would wait for the council, and warn of the pages that it still holds.
        _silos.ForEach(static silo => silo.Kill());
        foreach (SiloProcess silo in _silos)
            silo.StopAsync().GetAwaiter().GetResult();
        Directory.Delete(_directory, recursive: true);
    }

    private async Task WaitAsync()
    {
        using RemoteCouncil council = Council(TimeSpan.FromSeconds(2));
        var waited = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                if (
                    await council.AskAsync(new Describe(), default) is StatusAnswer { Status: { } status }
                    && status.Members.Count(m => m.Member.State == MemberState.Up && RunsItsPlane(status, m)) == Count
                    && status.Council.Count(seat => seat.Seat.Seated) >= _voters
                )
                    return;
            }
            catch (CouncilUnreachableException)
            {
                // Not up yet.
            }
            if (waited.Elapsed > StartPatience)
                throw new BenchException($"no cluster of {Count} within {StartPatience.TotalSeconds} s");
            await Task.Delay(100);
        }
    }

    private bool RunsItsPlane(ClusterStatus status, MemberStatus silo) =>
        silo.SilentMs == 0
        && status.Details.Silos.GetValueOrDefault(silo.Member.Id)?.Plane is { Trouble.Length: 0 } plane
        && (plane.Running.PlaneName == "static" || plane.ActiveSilos == Count);
}
