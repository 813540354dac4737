using System.Numerics;
using Rum.Core;
using Rum.FastPath.Server;

namespace Rum.Silo.Snapshots.Files;

/// <summary>Checks every block of every copy of snapshots. A block that several snapshots share is read once.</summary>
internal sealed class SnapshotVerifier(ByteProgress progress)
{
    private const int ErrorsMax = 20;

    private readonly Dictionary<(Guid Cluster, string Silo, ulong File, long Position), ulong> _intact = [];
    private readonly PageBlock _block = new();

    /// <summary>Returns what is damaged or missing. Throws <see cref="Council.CouncilUnreachableException"/>.</summary>
    public async Task<List<string>> VerifyAsync(StoredSnapshot snapshot, CancellationToken stop)
    {
        List<string> errors = [.. snapshot.Problems];
        long pages = snapshot.Parts.Sum(static part => part.Extents.Values.Sum(static extent => (long)extent.Pages));
        progress.Begin($"snapshot {snapshot.Header.Name}: checked", pages << Layout.PageShift);
        foreach (SavedPart part in snapshot.Parts)
        {
            foreach (BlockPlace place in part.Extents.Keys.SelectMany(it => part.BlocksOf(it.Segment, it.Extent)))
            {
                try
                {
                    await CheckAsync(part, place, stop);
                }
                catch (SnapshotFileException e)
                {
                    if (errors.Count < ErrorsMax && !errors.Contains(e.Message))
                        errors.Add(e.Message);
                }
                progress.Add((long)BitOperations.PopCount(place.Wanted) << Layout.PageShift);
            }
        }
        return errors;
    }

    private async Task CheckAsync(SavedPart part, BlockPlace place, CancellationToken stop)
    {
        // Exports have no silo, so only their paths tell them apart.
        string silo =
            part.Header.Silo
            + '\n'
            + (
                part.Header.Silo.Length > 0 && !SnapshotFiles.IsRepair(part.Name)
                    ? Path.GetDirectoryName(part.Name)
                    : part.Name
            );
        (Guid, string, ulong, long) key = (part.Header.ClusterId, silo, place.File, place.Position);
        ulong known = _intact.GetValueOrDefault(key);
        if (place.File != part.Header.Snapshot && (place.Wanted & ~known) == 0)
            return;
        await part.ReadAsync(place, _block, images: true, stop);
        _intact[key] = known | place.Wanted;
    }
}
