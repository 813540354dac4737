using Rum.Core;
using Rum.Core.Snapshots;
using Rum.FastPath.Server;

namespace Rum.Silo.Snapshots.Files;

/// <summary>
/// Where this silo has saved each page, and at which version, so that the next snapshot writes only what changed.
/// Compaction needs no reading: the pages of a file that is to go are simply written again from memory. A chain is
/// never changed once its file is finished, so a snapshot that fails leaves the one before it usable.
/// </summary>
internal sealed class SnapshotChain
{
    // Damage that nobody notices would otherwise spoil every later snapshot.
    private static readonly TimeSpan AgeMax = TimeSpan.FromDays(1);

    private readonly Dictionary<(ulong, uint), Extent> _extents = [];
    private readonly Dictionary<ulong, Link> _files = [];
    private SnapshotChain? _before;

    private readonly record struct Page(PageVersion Version, ushort Number, ushort Place, byte Piece);

    private sealed record Extent(SavedExtent Saved, Page[] Pages, uint CutNumber);

    private sealed record Link(string Path, (long Length, long Modified)? Stat, long Pages, long WrittenMs);

    /// <summary>The files to which it may refer.</summary>
    public IEnumerable<ulong> Files => _files.Keys;

    /// <summary>How many extents have pages.</summary>
    public int Extents => _extents.Count;

    /// <summary>Whether all its files are as they were written, and young enough to refer to.</summary>
    public bool IsFresh(ISnapshotDisk disk, long nowMs) => _files.Values.All(it => IsFresh(it, disk, nowMs));

    /// <summary>Starts the chain of the next snapshot, and chooses the files to which that may refer.</summary>
    public SnapshotChain Continue(
        ISnapshotDisk disk,
        IReadOnlySet<SegmentId> wanted,
        long nowMs,
        SuspectBlocks? suspects = null
    )
    {
        var live = new Dictionary<ulong, long>();
        foreach (((ulong segment, _), Extent extent) in _extents)
        {
            foreach (SavedPiece piece in wanted.Contains(new SegmentId(segment)) ? extent.Saved.Pieces : [])
                live[piece.File] = live.GetValueOrDefault(piece.File) + piece.Pages;
        }
        var next = new SnapshotChain { _before = this };
        IEnumerable<ulong> usable =
            from it in live
            let file = _files[it.Key]
            where it.Value * 2 >= file.Pages && it.Value * Layout.PageSize * 4 >= file.Stat?.Length
            where IsFresh(file, disk, nowMs)
            where suspects?.Contains(it.Key) != true
            orderby it.Value descending, it.Key
            select it.Key;
        foreach (ulong number in usable.Take(SnapshotIndex.FilesMax - 1))
            next._files.Add(number, _files[number]);
        return next;
    }

    /// <summary>Indexes the extents that were not written since they were saved. Call it before any other.</summary>
    /// <param name="skipUnchanged">Offers each extent, as <see cref="CutReader.SkipUnchangedAsync"/> does.</param>
    /// <param name="encoder">The new file.</param>
    public async Task ReuseAsync(Func<Func<ulong, uint, uint, bool>, Task> skipUnchanged, SnapshotEncoder encoder)
    {
        if (_before?._extents is not { Count: > 0 } saved)
            return;
        // The callback runs on page threads, which must not allocate.
        _extents.EnsureCapacity(saved.Count);
        await skipUnchanged(
            (segment, number, sameSince) =>
                saved.TryGetValue((segment, number), out Extent? old)
                && old.CutNumber >= sameSince
                && IsInUsableFiles(old)
                && _extents.TryAdd((segment, number), old)
        );
        foreach (((ulong segment, uint number), Extent extent) in _extents)
            encoder.AddExtent(new SegmentId(segment), number, extent.Saved);
    }

    /// <summary>Writes the pages of an extent that no usable file holds at their present version.</summary>
    public void Save(CutExtent cut, SnapshotEncoder encoder, CancellationToken stop)
    {
        var segment = new SegmentId(cut.Segment);
        Extent? old = _before?._extents.GetValueOrDefault((cut.Segment, cut.Extent));
        if (cut.Lost)
            encoder.AddExtent(segment, cut.Extent, SavedExtent.Lost);
        else if (old is not null && IsUnchanged(old, cut))
        {
            encoder.AddExtent(segment, cut.Extent, old.Saved);
            _extents[(cut.Segment, cut.Extent)] = old with { CutNumber = cut.CutNumber };
        }
        else if (cut.Count > 0)
        {
            encoder.BeginExtent(segment, cut.Extent, new ShardId(cut.Shard));
            _extents[(cut.Segment, cut.Extent)] = SaveChanges(cut, old, encoder, stop);
        }
    }

    /// <summary>The snapshot's file is complete and durable.</summary>
    public void Finish(ISnapshotDisk disk, ulong snapshot, string path, long pages, long nowMs)
    {
        IEnumerable<ulong> used = _extents.Values.SelectMany(static it => it.Saved.Pieces).Select(static it => it.File);
        foreach (ulong unused in _files.Keys.Except(used).ToArray())
            _files.Remove(unused);
        _files[snapshot] = new Link(path, disk.Stat(path), pages, nowMs);
        _before = null;
    }

    private static bool IsFresh(Link file, ISnapshotDisk disk, long nowMs) =>
        nowMs - file.WrittenMs < AgeMax.TotalMilliseconds && disk.Stat(file.Path) == file.Stat;

    private bool IsInUsableFiles(Extent extent)
    {
        foreach (SavedPiece piece in extent.Saved.Pieces)
        {
            if (!_files.ContainsKey(piece.File))
                return false;
        }
        return true;
    }

    private bool IsUnchanged(Extent old, CutExtent cut)
    {
        if (old.Pages.Length != cut.Count || !IsInUsableFiles(old))
            return false;
        ReadOnlySpan<ushort> numbers = cut.Pages;
        ReadOnlySpan<PageVersion> versions = cut.Versions;
        for (int i = 0; i < numbers.Length; i++)
            if (old.Pages[i].Number != numbers[i] || old.Pages[i].Version != versions[i])
                return false;
        return true;
    }

    private Extent SaveChanges(CutExtent cut, Extent? old, SnapshotEncoder encoder, CancellationToken stop)
    {
        const byte Written = byte.MaxValue;
        (Page[] before, SavedPiece[] pieces) = (old?.Pages ?? [], old?.Saved.Pieces ?? []);
        bool[] usable = Array.ConvertAll(pieces, piece => _files.ContainsKey(piece.File));
        List<(ushort First, ushort Count)>[] runs = Array.ConvertAll(pieces, static _ => new List<(ushort, ushort)>());
        var pages = new Page[cut.Count];
        ulong digest = 0;
        ushort written = 0;
        for (int i = 0, k = 0; i < pages.Length; i++)
        {
            (ushort number, PageVersion version) = (cut.Pages[i], cut.Versions[i]);
            digest += SavedExtent.DigestOf(number, version);
            while (k < before.Length && before[k].Number < number)
                k++;
            if (
                k < before.Length
                && before[k].Number == number
                && before[k].Version == version
                && usable[before[k].Piece]
            )
            {
                pages[i] = before[k];
                Extend(runs[before[k].Piece], before[k].Place);
                continue;
            }
            stop.ThrowIfCancellationRequested();
            cut.CopyTo(i, encoder.AddPage(number, version));
            pages[i] = new Page(version, number, written++, Written);
        }
        int[] kept = [.. Enumerable.Range(0, pieces.Length).Where(piece => runs[piece].Count > 0)];
        byte[] renumbered = new byte[Written + 1];
        for (int i = 0; i < kept.Length; i++)
            renumbered[kept[i]] = (byte)i;
        renumbered[Written] = (byte)kept.Length;
        for (int i = 0; i < pages.Length; i++)
            pages[i] = pages[i] with { Piece = renumbered[pages[i].Piece] };
        SavedExtent saved = encoder.EndExtent(digest, kept.Select(it => pieces[it] with { Runs = [.. runs[it]] }))!;
        return new Extent(saved, pages, cut.CutNumber);
    }

    private static void Extend(List<(ushort First, ushort Count)> runs, ushort place)
    {
        if (runs.Count > 0 && runs[^1].First + runs[^1].Count == place)
            runs[^1] = (runs[^1].First, (ushort)(runs[^1].Count + 1));
        else
            runs.Add((place, 1));
    }
}
