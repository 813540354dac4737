using Rum.Silo.Reporting;

namespace Rum.Native.Tests;

/// <summary>
/// Three silos, of which the first holds the council, and what the programs of programs/cluster.c must know of them.
/// </summary>
public sealed class SiloGroup : IAsyncDisposable
{
    private const int Count = 3;

    private readonly TestCluster _silos = new(Count) { Transport = "auto" };

    private SiloGroup() { }

    /// <summary>The programs' environment.</summary>
    public (string Name, string Value)[] Settings =>
        [
            ("RUM_MACHINES", _silos.Machines),
            ("RUM_START_TIMEOUT", "60s"),
            ("RUM_TEST_SILOS", string.Join(' ', Enumerable.Range(0, Count).Select(Address))),
            ("RUM_TEST_PIDS", string.Join(' ', Enumerable.Range(0, Count).Select(silo => _silos.Silo(silo).Id))),
        ];

    /// <summary>Starts all and waits until they are ready.</summary>
    public static async Task<SiloGroup> StartAsync()
    {
        var group = new SiloGroup();
        for (int i = 0; i < Count; i++)
            group._silos.Start(i, Own(i));
        for (int i = 0; i < Count; i++)
            await group._silos.ReadyAsync(i);
        // Others' users must be able to read the addresses.
        File.SetUnixFileMode(Path.GetDirectoryName(group._silos.Machines)!, (UnixFileMode)0x1ED);
        return group;
    }

    /// <summary>A silo's ip:port.</summary>
    public string Address(int silo) => _silos.Address(silo).ToString();

    /// <summary>Stops a silo until the result is disposed.</summary>
    public IDisposable Stall(int silo) => _silos.Silo(silo).Stall();

    /// <summary>Kills a silo and starts it again: it has forgotten its pages.</summary>
    public Task RestartAsync(int silo) => _silos.RestartAsync(silo, Own(silo));

    /// <summary>Waits until a segment has its copies on these silos and no others, and all in sync.</summary>
    public async Task HoldsOnAsync(string segment, params int[] silos)
    {
        string last = "";
        await Eventually.Async(
            async () =>
            {
                ClusterReport cluster = await _silos.StatusAsync();
                last = $"{cluster.Shards}";
                // The next look takes a process.
                if (cluster.Shards is not { Incomplete: 0, Learning: 0 })
                    return false;
                SegmentDetailsReport details = await _silos.AskAsync(
                    ReportJson.Default.SegmentDetailsReport,
                    "segment",
                    "show",
                    segment
                );
                last = $"{cluster.Shards} {string.Join(' ', details.Places)}";
                return details
                    .Places.Select(place => cluster.Silos.SingleOrDefault(silo => silo.Id == place.Silo)?.Endpoint)
                    .Order()
                    .SequenceEqual(silos.Select(Address).Order());
            },
            $"copies of {segment} on silos {string.Join(" and ", silos)}",
            () => last
        );
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _silos.Dispose();
        return ValueTask.CompletedTask;
    }

    // Out of its memory a silo that stands still would be read all the same, and some tests stall the others.
    private static string[] Own(int silo) => silo == 0 ? [] : ["--direct-reads", "off"];
}
