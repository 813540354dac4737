using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Server;
using Rum.Silo.Snapshots.Files;

namespace Rum.Silo.Snapshots.Upkeep;

/// <summary>
/// Compares what the council expects on this silo's disk with the files. It reads the indexes, and only those blocks
/// that are in doubt; <see cref="Scrubber"/> reads the rest. One task.
/// </summary>
internal sealed class PartChecker(SnapshotShelf shelf)
{
    private readonly Dictionary<ulong, Finding> _findings = [];

    // The last part that repeats an earlier file and was intact. It vouches for further repeats of that file.
    private (ulong Original, Finding Finding)? _repeated;

    // True while the suspect blocks and the files stay as they were.
    private sealed record Finding(
        int Revision,
        IReadOnlyList<ShardId> Shards,
        Dictionary<ulong, (long Length, long Modified)?> Files,
        Dictionary<ShardId, string> Bad
    );

    private PageBlock Block => field ??= new PageBlock();

    /// <summary>The shards that are not intact, each with the reason.</summary>
    public async Task<Dictionary<ShardId, string>> CheckAsync(
        ClusterView view,
        SiloId self,
        Holding holding,
        CancellationToken stop
    )
    {
        Finding? before = _findings.GetValueOrDefault(holding.Snapshot);
        HashSet<ulong> changed =
        [
            .. from it in before?.Files ?? [] where shelf.Stat(view, it.Key) != it.Value select it.Key,
        ];
        if (
            before?.Revision == shelf.Suspects.Revision
            && changed.Count == 0
            && before.Shards.SequenceEqual(holding.Shards)
        )
            return before.Bad;
        var now = new Finding(shelf.Suspects.Revision, holding.Shards, [], []);
        // Including the next repair file, which does not exist yet.
        for (int repair = 0; repair <= SnapshotFiles.RepairsMax; repair++)
        {
            ulong file = SnapshotFiles.Repair(holding.Snapshot, repair);
            if ((now.Files[file] = shelf.Stat(view, file)) is null && repair > 0)
                break;
        }
        if (before is null && IsVouchedFor(view, holding, now))
            return (_findings[holding.Snapshot] = now).Bad;
        try
        {
            using SavedPart part = shelf.Open(view, self, holding.Snapshot);
            foreach (ulong file in part.Files)
                now.Files[file] = shelf.Stat(view, file);
            ILookup<ShardId, (ulong Segment, uint Extent)> extents = part.ExtentsByShard();
            HashSet<ShardId> wasBad = [.. holding.Bad, .. (before?.Bad ?? []).Keys];
            foreach (ShardId shard in holding.Shards)
            {
                IEnumerable<BlockPlace> doubted = extents[shard]
                    .SelectMany(it => part.BlocksOf(it.Segment, it.Extent))
                    .Where(it => wasBad.Contains(shard) || IsDoubted(it))
                    .OrderBy(it => !IsDoubted(it));
                if (!part.Covers(shard))
                    now.Bad[shard] = $"a file next to {part.Name} is missing or damaged";
                else if (await FindDamageAsync(part, doubted, stop) is { } damage)
                    now.Bad[shard] = damage;
            }
            if (part.Original != 0)
                _repeated =
                    now.Bad.Count > 0 || IsRepaired(holding, now)
                        ? null
                        : (
                            part.Original,
                            now with
                            {
                                Files = part.Files.ToDictionary(static it => it, it => now.Files[it]),
                            }
                        );
        }
        catch (SnapshotFileException e)
        {
            foreach (ShardId shard in holding.Shards)
                now.Bad[shard] = e.Message;
        }
        _findings[holding.Snapshot] = now;
        return now.Bad;

        bool IsDoubted(BlockPlace place) =>
            changed.Contains(place.File)
            || shelf.Suspects.Contains(place.File, place.Position)
            || place.Position + PageBlock.LengthFor(place.Wanted) > (now.Files[place.File]?.Length ?? 0);
    }

    /// <summary>Has everything checked again: errors can come and go without any change to a file.</summary>
    public void Expire()
    {
        _repeated = null;
        foreach ((ulong snapshot, Finding finding) in _findings.ToArray())
            _findings[snapshot] = finding with { Revision = -1 };
    }

    /// <summary>Forgets all other snapshots.</summary>
    public void Retain(IEnumerable<ulong> snapshots)
    {
        foreach (ulong gone in _findings.Keys.Except(snapshots).ToArray())
            _findings.Remove(gone);
    }

    // If so, it adds the earlier files to the finding.
    private bool IsVouchedFor(ClusterView view, Holding holding, Finding now)
    {
        if (
            _repeated is not (ulong original, Finding known)
            || known.Revision != now.Revision
            || holding.Bad.Count > 0
            || IsRepaired(holding, now)
            || !known.Shards.SequenceEqual(holding.Shards)
            || known.Files.Any(it => shelf.Stat(view, it.Key) != it.Value)
            || shelf.OriginalOf(view, holding.Snapshot) != original
        )
            return false;
        foreach (ulong file in known.Files.Keys)
            now.Files[file] = known.Files[file];
        return true;
    }

    private static bool IsRepaired(Holding holding, Finding finding) =>
        finding.Files[SnapshotFiles.Repair(holding.Snapshot, 1)] is not null;

    private async Task<string?> FindDamageAsync(SavedPart part, IEnumerable<BlockPlace> places, CancellationToken stop)
    {
        try
        {
            foreach (BlockPlace place in places)
                await part.ReadAsync(place, Block, images: true, stop);
            return null;
        }
        catch (SnapshotFileException e)
        {
            return e.Message;
        }
    }
}
