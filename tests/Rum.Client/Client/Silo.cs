using Rum.Silo.Reporting;

namespace Rum.Client.Tests;

/// <summary>A silo as a process of its own, for all tests of the assembly.</summary>
public class Silo : IAsyncLifetime
{
    private TestCluster Cluster => field ??= new(1) { CouncilMemory = "768M", Transport = "auto" };

    /// <summary>A machines file that has it by name.</summary>
    public virtual string Machines => Path.Combine(Path.GetDirectoryName(Cluster.Machines)!, "named.csv");

    /// <summary>Settings for most tests: a cache that is far smaller than what they use.</summary>
    public virtual RumClientOptions Options => new() { Machines = Machines, CacheBytes = 4 << 20 };

    public virtual async ValueTask InitializeAsync()
    {
        File.WriteAllText(Machines, $"localhost:{Cluster.Address(0).Port}\n");
        await Cluster.StartAllAsync();
    }

    /// <summary>A client, or the reason to skip where this machine can't run one.</summary>
    public async Task<RumClient> ConnectAsync(Func<RumClientOptions, RumClientOptions>? change = null)
    {
        Needs.Userfaultfd();
        RumClientOptions options = Options;
        return await RumClient.ConnectAsync(change is null ? options : change(options));
    }

    internal async Task<SegmentReport> ShowAsync(string name) =>
        (await Cluster.AskAsync(ReportJson.Default.SegmentDetailsReport, "segment", "show", name)).Segment;

    /// <summary>Stops the silo's process in its tracks; whoever disposes the result lets it go on.</summary>
    public virtual IDisposable Stall() => Cluster.Silo(0).Stall();

    public virtual ValueTask DisposeAsync()
    {
        Cluster.Dispose();
        return default;
    }
}
