using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Snapshots;
using Rum.FastPath.Server;
using Rum.Silo.Snapshots.Files;

namespace Rum.Silo.Snapshots;

/// <summary>
/// Restores an export that can be read only once, such as a pipe. Damage shows when it is reached; the restore then
/// fails before its commit.
/// </summary>
internal sealed class StreamRestoreSource : IRestoreSource
{
    private readonly Stream _input;
    private readonly string _name;
    private long _position;

    /// <summary>Reads the header, and takes over the stream.</summary>
    public StreamRestoreSource(Stream input, string name)
    {
        (_input, _name) = (input, name);
        byte[] bytes = new byte[SnapshotFormat.Block];
        int read = Fill(bytes);
        int length = SnapshotFormat.HeaderLength(bytes.AsSpan(0, read), out string wrong);
        if (length > bytes.Length)
        {
            Array.Resize(ref bytes, length);
            read += Fill(bytes.AsSpan(read));
        }
        Header = (length > 0 ? SnapshotFormat.ReadHeader(bytes.AsSpan(0, read), out wrong) : null) ?? throw Fail(wrong);
        if (Header.Silo != SnapshotExporter.NoSilo || Header.Extras is null || Header.Repeats is not null)
            throw Fail(
                "is one silo's file, not an export; pass all silos' directories to rum snapshot restore or verify"
            );
    }

    public SnapshotHeader Header { get; }

    public ByteProgress Progress { get; } = new();

    public bool VerifiesFirst => false;

    public IReadOnlyList<(SnapshotSegment Segment, SnapshotHeader From)> Prepare(
        SnapshotSegment[] selected,
        bool acceptLoss,
        CancellationToken stop
    ) => [.. selected.Select(segment => (segment, Header))];

    public IReadOnlyList<(SnapshotSegment Segment, long Extent)> Read(Action<PageBlock> take, CancellationToken stop)
    {
        Progress.Begin("restored", 0);
        var block = new PageBlock();
        var received = new Dictionary<(ulong, uint), (uint Blocks, int Pages)>();
        while (true)
        {
            stop.ThrowIfCancellationRequested();
            long at = _position;
            Need(block.Bytes.AsSpan(0, SnapshotFormat.Block));
            if (SnapshotFormat.IsFooter(block.Bytes))
                return Conclude(block.Bytes.AsSpan(0, SnapshotFormat.Block), received);
            bool intact = block.TryParse();
            if (intact)
                Need(block.Bytes.AsSpan(SnapshotFormat.Block, block.About.Count * Layout.PageSize));
            (ulong, uint) extent = (block.About.Segment.Value, block.About.Extent);
            (uint blocks, int pages) = received.GetValueOrDefault(extent);
            if (
                !intact
                || !block.HasIntactImages()
                || (block.About.Snapshot, block.About.Index) != (Header.Snapshot, blocks)
            )
                throw Fail($"is damaged: the block at byte {at} fails its checksum");
            received[extent] = (blocks + 1, pages + block.About.Count);
            take(block);
            Progress.Add(block);
        }
    }

    public void Dispose() => _input.Dispose();

    private List<(SnapshotSegment, long)> Conclude(
        ReadOnlySpan<byte> footerStart,
        Dictionary<(ulong, uint), (uint Blocks, int Pages)> received
    )
    {
        using var tail = new MemoryStream();
        tail.Write(footerStart);
        byte[] page = new byte[SnapshotFormat.Block];
        for (int read; tail.Length <= 2L * SnapshotFormat.BodyBytesMax && (read = Fill(page)) > 0; )
            tail.Write(page, 0, read);
        Dictionary<(ulong Segment, uint Extent), SavedExtent> index = SnapshotTail.Read(
            tail.GetBuffer().AsSpan(0, (int)tail.Length),
            Header.Snapshot
        ) ?? throw Fail("is truncated or damaged: its index is missing or fails its checksum");
        if (index.Any(it => it.Value.Pages != received.GetValueOrDefault(it.Key).Pages))
            throw Fail("is damaged: blocks that its index lists are missing");
        Dictionary<ulong, SnapshotSegment> segments = Header.Segments.ToDictionary(static it => it.Id.Value);
        return
        [
            .. from it in index
            where it.Value.IsLost && segments.ContainsKey(it.Key.Segment)
            select (segments[it.Key.Segment], (long)it.Key.Extent),
        ];
    }

    private void Need(Span<byte> to)
    {
        if (Fill(to) < to.Length)
            throw Fail($"is truncated: it ends at byte {_position}");
    }

    private int Fill(Span<byte> to)
    {
        int read = _input.ReadAtLeast(to, to.Length, throwOnEndOfStream: false);
        _position += read;
        return read;
    }

    private SnapshotFileException Fail(string wrong) => new($"{_name} {wrong}");
}
