using System.Runtime.InteropServices;
using Rum.Core;
using Rum.FastPath.Linux;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Direct;

/// <summary>
/// The silo's end of direct reads: slots, tables and what leads to them, in shared memory that clients of this host
/// may map for reading. A file of fixed size without blocks: memory is taken where it is touched. Each engine writes
/// its own shards and records. See <see cref="WindowLayout"/> for the order of stores.
/// </summary>
internal sealed unsafe class PageWindow : IDisposable
{
    private const int Access = Mappings.PROT_READ | Mappings.PROT_WRITE;

    private readonly FileDescriptor _file;
    private readonly FileDescriptor _readOnly;
    private readonly NativeRegion _memory;
    private readonly WindowHeader* _header;
    private readonly ulong* _shards;
    private readonly uint* _buckets;
    private readonly WindowRecord* _records;
    private readonly uint _bucketMask;

    // Engines share the buckets and the generation. Taken when an extent begins or ends, and for a view.
    private readonly Lock _gate = new();
    private ulong _stamp;
    private int _shardsUsed;

    /// <summary>Reserves address space for everything.</summary>
    /// <param name="slots">Slots.</param>
    /// <param name="extents">Extents at once.</param>
    /// <param name="tableSlots">Slots of their tables.</param>
    /// <exception cref="IOException">The kernel refuses.</exception>
    internal PageWindow(long slots, int extents, long tableSlots)
    {
        var buckets = (uint)WindowLayout.BucketsFor(extents);
        long shardsAt = WindowLayout.HeaderBytes;
        long bucketsAt = shardsAt + ((long)WindowLayout.Shards * sizeof(ulong));
        long recordsAt = RoundUp(bucketsAt + ((long)buckets * sizeof(uint)), Layout.PageSize);
        long tablesAt = RoundUp(recordsAt + ((extents + 1L) * sizeof(WindowRecord)), WindowLayout.SlotAlignment);
        long slotsAt = RoundUp(tablesAt + (tableSlots << Layout.PageShift), WindowLayout.SlotAlignment);
        long bytes = slotsAt + (slots << Layout.PageShift);
        _file = new FileDescriptor(
            Mappings.memfd_create("rum-window", Mappings.MFD_CLOEXEC | Mappings.MFD_ALLOW_SEALING),
            nameof(Mappings.memfd_create)
        );
        try
        {
            ErrnoException.Check(
                Descriptors.ftruncate(_file.Value, bytes),
                nameof(Descriptors.ftruncate),
                $"{bytes} bytes"
            );
            ErrnoException.Check(
                Descriptors.fcntl(
                    _file.Value,
                    Descriptors.F_ADD_SEALS,
                    Descriptors.F_SEAL_SHRINK | Descriptors.F_SEAL_GROW | Descriptors.F_SEAL_SEAL
                ),
                nameof(Descriptors.fcntl),
                "F_ADD_SEALS"
            );
            _readOnly = new FileDescriptor(
                Files.open($"/proc/self/fd/{_file.Value}", Descriptors.O_RDONLY | Descriptors.O_CLOEXEC),
                nameof(Files.open),
                "the window for reading"
            );
            // Who has a descriptor could open another one, for writing. F_SEAL_FUTURE_WRITE would say no to root too,
            // but also to giving memory back.
            ErrnoException.Check(Descriptors.fchmod(_file.Value, 0), nameof(Descriptors.fchmod), "the window");
            _memory = NativeRegion.Shared(_file, bytes, WindowLayout.SlotAlignment);
        }
        catch
        {
            _readOnly?.Dispose();
            _file.Dispose();
            throw;
        }
        byte* start = _memory.Start;
        _header = (WindowHeader*)start;
        _shards = (ulong*)(start + shardsAt);
        _buckets = (uint*)(start + bucketsAt);
        _records = (WindowRecord*)(start + recordsAt);
        _bucketMask = buckets - 1;
        Tables = _memory.Part(tablesAt, tableSlots << Layout.PageShift);
        Slots = _memory.Part(slotsAt, slots << Layout.PageShift);
        *_header = new WindowHeader
        {
            Version = WindowLayout.Version,
            Records = (uint)extents,
            Buckets = buckets,
            Tables = checked((uint)((tableSlots << Layout.PageShift) / WindowLayout.TableUnit)),
            Slots = (ulong)slots,
            Bytes = (ulong)bytes,
            ShardsAt = (ulong)shardsAt,
            BucketsAt = (ulong)bucketsAt,
            RecordsAt = (ulong)recordsAt,
            TablesAt = (ulong)tablesAt,
            SlotsAt = (ulong)slotsAt,
        };
        Volatile.Write(ref _header->Magic, WindowLayout.Magic);
    }

    /// <summary>The memory as a descriptor that can only be read; valid until this is disposed.</summary>
    public int ReadOnlyDescriptor => _readOnly.Value;

    /// <summary>Where the slots live.</summary>
    internal NativeRegion Slots { get; }

    /// <summary>Where the page tables live.</summary>
    internal NativeRegion Tables { get; }

    /// <summary>Which incarnation of a silo it is.</summary>
    internal void Serve(Incarnation incarnation) => Volatile.Write(ref _header->Incarnation, incarnation.Value);

    /// <summary>
    /// Puts a view in force: by shard the epoch in which this silo may be read, null where it may not. Nothing may be
    /// done under it before.
    /// </summary>
    internal void SetView(uint generation, ReadOnlySpan<uint?> epochs, int engine = 0, int engines = 1)
    {
        using Lock.Scope locked = _gate.EnterScope();
        // Of another generation nothing holds.
        if (_header->Generation != generation)
            ForgetView();
        Volatile.Write(ref _header->Generation, generation);
        _shardsUsed = Math.Max(_shardsUsed, Math.Min(epochs.Length, WindowLayout.Shards));
        for (int i = engine; i < _shardsUsed; i += engines)
            Volatile.Write(
                ref _shards[i],
                i < epochs.Length && epochs[i] is { } epoch ? WindowLayout.ShardWord(epoch) : 0
            );
    }

    /// <summary>
    /// Lets readers find an extent's table. The number is the extent's own until <see cref="Withdraw"/>.
    /// </summary>
    internal void Publish(int number, ulong segment, uint extent, ushort shard, uint table)
    {
        using Lock.Scope locked = _gate.EnterScope();
        WindowRecord* record = _records + number;
        Invariant.Check(record->Stamp == 0);
        uint* bucket = _buckets + (WindowLayout.Hash(segment, extent) & _bucketMask);
        Volatile.Write(ref record->Segment, segment);
        Volatile.Write(ref record->Extent, extent);
        Volatile.Write(ref record->Shard, shard);
        Volatile.Write(ref record->Table, table);
        Volatile.Write(ref record->Next, *bucket);
        Volatile.Write(ref record->Stamp, ++_stamp);
        Volatile.Write(ref *bucket, (uint)number);
    }

    /// <summary>A published table has another root, which leads to all that the one before did.</summary>
    internal void Grow(int number, uint table) => Volatile.Write(ref _records[number].Table, table);

    /// <summary>No reader trusts an extent's table any more. Does nothing where none was published.</summary>
    internal void Withdraw(int number)
    {
        using Lock.Scope locked = _gate.EnterScope();
        WindowRecord* record = _records + number;
        if (record->Stamp == 0)
            return;
        Volatile.Write(ref record->Stamp, 0);
        uint* link = _buckets + (WindowLayout.Hash(record->Segment, record->Extent) & _bucketMask);
        while (*link != (uint)number)
            link = &_records[*link].Next;
        Volatile.Write(ref *link, record->Next);
    }

    /// <summary>No reader trusts anything any more: clients may keep the memory longer than the silo.</summary>
    internal void Hide()
    {
        Volatile.Write(ref _header->Incarnation, 0);
        ForgetView();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_file.IsClosed)
            return;
        Hide();
        _memory.Dispose();
        _readOnly.Dispose();
        _file.Dispose();
    }

    private void ForgetView()
    {
        for (int i = 0; i < _shardsUsed; i++)
            Volatile.Write(ref _shards[i], 0);
    }

    private static long RoundUp(long value, long to) => (value + to - 1) & ~(to - 1);
}
