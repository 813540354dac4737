namespace Rum.Pager.Jobs;

/// <summary>
/// The peaks of a job's memory, in pages. The page tables count pageable memory at each measurement. The rest changes
/// slowly, and is known only from thorough ones.
/// </summary>
internal sealed class JobPeaks
{
    // What the job holds beyond its pageable memory. Pages that forks share count twice there, so it can be negative.
    private long? _rest;

    /// <summary>Local and remote memory together.</summary>
    internal long Total { get; private set; }

    internal long Remote { get; private set; }

    internal long Unpageable { get; private set; }

    /// <summary>
    /// At most so many pages of zeros are evicted now. They take no slot, but would take local memory.
    /// </summary>
    internal long Zeros { get; set; }

    /// <summary>A thorough measurement.</summary>
    /// <param name="held">All local memory that the kernel cannot reclaim.</param>
    internal void Add(long pageable, long remote, long held)
    {
        // Memory passes between the kinds while a process starts or exits, so a peak must last for two measurements.
        Unpageable = Math.Max(Unpageable, Math.Min(held - pageable, _rest ?? long.MaxValue));
        _rest = held - pageable;
        Note(held, remote);
    }

    /// <summary>A quick one, while no processes share pages.</summary>
    internal void Add(long pageable, long remote) => Note(pageable + Math.Min(_rest ?? 0, Unpageable), remote);

    /// <summary>The kernel's own peak for a process, which includes growth between two measurements.</summary>
    internal void AddProcess(long anonymous) => Total = Math.Max(Total, anonymous + Unpageable);

    private void Note(long local, long remote) =>
        (Total, Remote) = (Math.Max(Total, local + remote + Zeros), Math.Max(Remote, remote));
}
