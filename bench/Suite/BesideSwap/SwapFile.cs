namespace Rum.Bench;

/// <summary>A swap file of 1 GiB on disk, which is on until it is disposed or this process is killed.</summary>
internal sealed class SwapFile : IDisposable
{
    // The highest priority, so that it is used before the machine's own swap.
    private const string TurnOn = """
        PATH=$PATH:/sbin; umask 077
        fallocate -l 1G "$1" && mkswap -q "$1" && swapon -p 32767 "$1" && stat -c '"%Hd:%Ld"' "$1"
        """;

    private const string TurnOff = """
        PATH=$PATH:/sbin
        ! grep -qF "${1##*/}" /proc/swaps || swapoff "$1" && rm -f "$1"
        """;

    private readonly SystemCleanup _cleanup;

    /// <summary>Makes the file in /var/tmp, because /tmp is often in memory.</summary>
    public SwapFile(BenchContext context)
    {
        string path = $"/var/tmp/rum-bench-{Guid.NewGuid():N}.swap";
        _cleanup = new SystemCleanup(TurnOff, path);
        try
        {
            Device = context.RunProgram("sh", ["-c", TurnOn, "sh", path])[^1].GetString()!;
        }
        catch (BenchException)
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The numbers of its disk, as major:minor.</summary>
    public string Device { get; }

    /// <inheritdoc/>
    public void Dispose() => _cleanup.Dispose();
}
