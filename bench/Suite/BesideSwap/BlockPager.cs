namespace Rum.Bench;

/// <summary>The baseline bench/workloads/block-pager.c, with its server running until it is disposed.</summary>
internal sealed class BlockPager : IDisposable
{
    // The rest of the limit is for what it does not page: stacks, static data and page tables.
    private const double CacheShare = 0.89;

    // It pages only glibc's heap of one process, so it runs neither the JVM nor the compiler. Python keeps its small
    // objects outside of that heap.
    private static readonly Dictionary<string, (int BlockKib, bool Fifo, int UnpagedMib)> Settings = new()
    {
        ["graph"] = (256, false, 0),
        ["dataframe"] = (2048, false, 32),
        ["sql"] = (64, false, 0),
        ["threads"] = (256, false, 0),
        ["sort"] = (64, true, 0),
    };

    private static readonly Workload Source = new("block-pager", [], ("/usr/include/openssl/evp.h", "libssl-dev"));

    private readonly int _port = FreePorts.Tcp(1)[0];
    private readonly string _directory;
    private readonly BenchLoad _server;

    public BlockPager(BenchContext context)
    {
        _directory = Source.Prepare(context);
        _server = BenchLoad.Start(Path.Combine(_directory, "block-server"), [$"{_port}"]);
    }

    public static bool Runs(Workload workload) => Settings.ContainsKey(workload.Name);

    /// <summary>Why it cannot run on this machine, or null.</summary>
    public static string? WhyNot() =>
        Environment.OSVersion.Version < new Version(6, 8) ? "it needs Linux 6.8" : Source.Missing();

    /// <summary>What the workload's command is appended to.</summary>
    public string[] Launcher(Workload workload, long limitBytes)
    {
        (int blockKib, bool fifo, int unpagedMib) = Settings[workload.Name];
        return Launcher(blockKib, ((long)(limitBytes * CacheShare) >> 20) - unpagedMib, fifo);
    }

    /// <summary>The same for any command.</summary>
    public string[] Launcher(int blockKib, long cacheMib, bool fifo = false) =>
        [
            "env",
            $"BLOCK_PORT={_port}",
            $"BLOCK_KIB={blockKib}",
            $"BLOCK_FIFO={(fifo ? 1 : 0)}",
            $"BLOCK_CACHE_MIB={cacheMib}",
            $"LD_PRELOAD={_directory}/block-pager.so",
        ];

    public void Dispose() => _server.Dispose();
}
