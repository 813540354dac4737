namespace Rum;

/// <summary>How a <see cref="RumKeyValueStore"/> is opened.</summary>
public sealed record RumKeyValueStoreOptions
{
    /// <summary>The store's name, by which its data is found again; stores of <c>rum-kvs</c> are others.</summary>
    public string Name { get; set; } = "store";

    /// <summary>
    /// Bytes of this process's memory for data, at least 32 MiB; the rest is in the silos alone. Default 64 MiB.
    /// </summary>
    public long Memory { get; set; } = 64L << 20;

    /// <summary>In how many silos each page is, where the store is new; 0: as the cluster is configured.</summary>
    public int Copies { get; set; }

    /// <summary>
    /// Zero, the default: a call completes when its write is in the silos, and concurrent calls share a commit.
    /// Otherwise calls do not wait, and writes are committed at this interval; a crash loses those not yet committed.
    /// </summary>
    public TimeSpan Commit { get; set; }

    /// <summary>How long to wait for another process that has the store; default 10 s.</summary>
    public TimeSpan Wait { get; set; } = TimeSpan.FromSeconds(10);

    internal string Directory => "store/" + Name;
}
