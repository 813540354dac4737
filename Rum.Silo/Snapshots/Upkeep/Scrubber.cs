using Rum.FastPath.Server;
using Rum.Silo.Control;
using Rum.Silo.Snapshots.Files;

namespace Rum.Silo.Snapshots.Upkeep;

/// <summary>Reads every block of a silo's snapshots at a bounded rate, and reports those that fail. One task.</summary>
/// <param name="open">Opens the silo's part of a snapshot.</param>
internal sealed class Scrubber(Func<ulong, SavedPart> open, SuspectBlocks suspects, UpkeepPace pace, TimeProvider time)
{
    private const int BurstBytes = 1 << 20;

    private readonly AsyncSignal _due = new(time);
    private volatile ulong[] _snapshots = [];
    private long _burst;
    private PageBlock? _block;

    /// <summary>Sets the snapshots of which the silo has a part, ascending. Any thread.</summary>
    public void Follow(ulong[] snapshots) => _snapshots = snapshots;

    /// <summary>Starts the next pass without its pause. Any thread.</summary>
    public void Hurry() => _due.Set();

    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            for (TimeSpan pause = pace.FirstScrub; ; pause = pace.ScrubPause)
            {
                await _due.WaitAsync(pause, stop);
                await PassAsync(stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The silo stops.
        }
    }

    /// <summary>
    /// One pass. It can outlast scheduled snapshots, and then goes on in their successors, which share most blocks.
    /// </summary>
    public async Task PassAsync(CancellationToken stop)
    {
        var read = new Dictionary<(ulong File, long Position), ulong>();
        ulong last = _snapshots.LastOrDefault();
        for (ulong at = 0; (at = Array.Find(_snapshots, it => it > at)) != 0; )
        {
            try
            {
                using SavedPart part = open(at);
                if (await ScrubAsync(part, read, stop) && at >= last)
                    return;
                // Later snapshots cannot refer to a file that this one does not.
                HashSet<ulong> files = [.. part.Files];
                read = read.Where(it => files.Contains(it.Key.File)).ToDictionary();
            }
            catch (SnapshotFileException)
            {
                suspects.Add(at, 0);
            }
        }
    }

    // False if the snapshot was deleted meanwhile.
    private async Task<bool> ScrubAsync(SavedPart part, Dictionary<(ulong, long), ulong> read, CancellationToken stop)
    {
        PageBlock block = _block ??= new PageBlock();
        foreach (BlockPlace place in part.Extents.Keys.SelectMany(it => part.BlocksOf(it.Segment, it.Extent)))
        {
            ulong known = read.GetValueOrDefault((place.File, place.Position));
            if ((place.Wanted & ~known) == 0)
                continue;
            if (!_snapshots.Contains(part.Header.Snapshot))
                return false;
            read[(place.File, place.Position)] = known | place.Wanted;
            try
            {
                await part.ReadAsync(place, block, images: true, stop);
            }
            catch (SnapshotFileException)
            {
                suspects.Add(place.File, place.Position);
            }
            if ((_burst += PageBlock.LengthFor(place.Wanted)) < BurstBytes)
                continue;
            await Task.Delay(TimeSpan.FromMilliseconds((_burst * 1000 / pace.ScrubBytesPerSecond) + 1), time, stop);
            _burst = 0;
        }
        return true;
    }
}
