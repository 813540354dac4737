using Rum.Silo.Reporting;

namespace Rum.Client.Tests;

/// <summary>A silo as a process of its own, for all tests of the assembly.</summary>
public sealed class Silo : IAsyncLifetime
{
    private readonly TestCluster _cluster = new(1) { CouncilMemory = "768M", Transport = "auto" };

    /// <summary>A machines file that has it by name.</summary>
    public string Machines => Path.Combine(Path.GetDirectoryName(_cluster.Machines)!, "named.csv");

    internal string Log => _cluster.Silo(0).Said;

    /// <summary>Settings for most tests: a cache that is far smaller than what they use.</summary>
    public RumClientOptions Options => new() { Machines = Machines, CacheBytes = 4 << 20 };

    public async ValueTask InitializeAsync()
    {
        File.WriteAllText(Machines, $"localhost:{_cluster.Address(0).Port}\n");
        await _cluster.StartAllAsync();
    }

    /// <summary>A client, or the reason to skip where this machine can't run one.</summary>
    public async Task<RumClient> ConnectAsync(Func<RumClientOptions, RumClientOptions>? change = null)
    {
        Needs.Userfaultfd();
        RumClientOptions options = Options;
        return await RumClient.ConnectAsync(change is null ? options : change(options));
    }

    internal async Task<SegmentReport> ShowAsync(string name) =>
        (await _cluster.AskAsync(ReportJson.Default.SegmentDetailsReport, "segment", "show", name)).Segment;

    /// <summary>Stops the silo's process in its tracks; whoever disposes the result lets it go on.</summary>
    internal IDisposable Stall() => _cluster.Silo(0).Stall();

    public ValueTask DisposeAsync()
    {
        _cluster.Dispose();
        return default;
    }
}
