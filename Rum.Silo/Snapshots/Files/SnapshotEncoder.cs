using Rum.Core;
using Rum.Core.Snapshots;

namespace Rum.Silo.Snapshots.Files;

/// <summary>Writes an indexed file from front to end without seeking, so the target can be a pipe. One task.</summary>
internal sealed class SnapshotEncoder
{
    private readonly Append _append;
    private readonly ulong _snapshot;
    private readonly byte[] _block = new byte[SnapshotPlace.BlockBytes];
    private readonly ushort[] _pages = new ushort[SnapshotFormat.PagesPerBlock];
    private readonly PageVersion[] _versions = new PageVersion[SnapshotFormat.PagesPerBlock];
    private readonly List<SnapshotExtent> _written = [],
        _lost = [];
    private readonly Dictionary<(ulong, uint), SavedExtent> _index = [];
    private SnapshotBlock _about;
    private long _extentAt;
    private int _extentPages;

    public SnapshotEncoder(SnapshotHeader header, Append append)
    {
        (_append, _snapshot) = (append, header.Snapshot);
        Write(SnapshotFormat.WriteHeader(header with { Extras = header.Extras ?? SnapshotExtras.None }));
    }

    public delegate void Append(ReadOnlySpan<byte> bytes);

    /// <summary>Bytes written so far.</summary>
    public long Bytes { get; private set; }

    /// <summary>Pages written so far.</summary>
    public long Pages { get; private set; }

    public void BeginExtent(SegmentId segment, uint extent, ShardId shard) =>
        (_about, _extentAt, _extentPages) = (new SnapshotBlock(_snapshot, segment, extent, shard, 0), Bytes, 0);

    /// <summary>Adds a page above the one before. The caller fills the returned buffer before its next call.</summary>
    public Span<byte> AddPage(ushort page, PageVersion version)
    {
        int at = _extentPages % SnapshotFormat.PagesPerBlock;
        if (at == 0 && _extentPages > 0)
            WriteBlock(SnapshotFormat.PagesPerBlock);
        (_pages[at], _versions[at]) = (page, version);
        _extentPages++;
        return _block.AsSpan(SnapshotFormat.Block + (at * Layout.PageSize), Layout.PageSize);
    }

    /// <summary>Ends an extent that consists of the added pages and of those in earlier files; null if none.</summary>
    public SavedExtent? EndExtent(ulong digest, IEnumerable<SavedPiece> earlier)
    {
        if (_extentPages > 0)
        {
            WriteBlock(((_extentPages - 1) % SnapshotFormat.PagesPerBlock) + 1);
            _written.Add(new SnapshotExtent(_about.Segment, _about.Extent, _about.Index));
            Pages += _extentPages;
            earlier = earlier.Append(new SavedPiece(_snapshot, _extentAt, [(0, (ushort)_extentPages)]));
        }
        var extent = new SavedExtent(digest, [.. earlier]);
        return extent.IsLost ? null : _index[(_about.Segment.Value, _about.Extent)] = extent;
    }

    /// <summary>
    /// Adds an extent that has no pages in this file: it is unchanged, or <see cref="SavedExtent.Lost"/>.
    /// </summary>
    public void AddExtent(SegmentId segment, uint number, SavedExtent extent)
    {
        _index[(segment.Value, number)] = extent;
        if (extent.IsLost)
            _lost.Add(new SnapshotExtent(segment, number, 1));
    }

    public void Finish()
    {
        long footerAt = Bytes;
        Write(SnapshotFormat.WriteFooter(_snapshot, [.. _written, .. _lost]));
        Write(SnapshotTail.Write(_snapshot, footerAt, _index));
    }

    private void WriteBlock(int count)
    {
        int length = SnapshotFormat.SealBlock(_block, _about, _pages.AsSpan(0, count), _versions.AsSpan(0, count));
        Write(_block.AsSpan(0, length));
        _about = _about with { Index = _about.Index + 1 };
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        _append(bytes);
        Bytes += bytes.Length;
    }
}
