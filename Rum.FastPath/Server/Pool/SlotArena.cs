using Rum.Core;
using Rum.FastPath.Linux;
using Rum.FastPath.Memory;

namespace Rum.FastPath.Server.Pool;

/// <summary>
/// Slots in native memory, in blocks of 2 MiB so that huge pages fit and whole blocks can go back to the kernel.
/// A slot is a number from 1; 0 is none. Several engines use it under <see cref="Gate"/>.
/// </summary>
/// <remarks>
/// Invariant: a block is in exactly one state: Cold (no memory, on the cold list), Warming (it is getting memory, on no
/// list), Idle (memory, all slots free, on the idle list), Partial (some slots free, on the partial list), Full (on
/// no list). The lists are those of its zone: the range of blocks that lies on one NUMA node.
/// </remarks>
internal sealed unsafe partial class SlotArena : IDisposable
{
    public const int SlotsPerBlock = 512;
    private const long BlockBytes = (long)SlotsPerBlock * Layout.PageSize;
    private const int None = -1;
    private const int BlocksAtOnce = 8;
    private const ushort EndOfList = ushort.MaxValue;

    private enum BlockState : byte
    {
        Cold,
        Warming,
        Idle,
        Partial,
        Full,
    }

    private struct Block
    {
        public int Next,
            Previous;
        public ushort FirstFree; // chain through _links
        public ushort Untouched; // slots from here on were never given out since the block was empty
        public ushort Used;
        public ushort Holes; // free slots without memory; they are given out last
        public BlockState State;
        public byte Zone;
    }

    private struct Zone
    {
        public int Node,
            Cold,
            Idle,
            Partial,
            IdleCount;
    }

    private readonly NativeRegion _memory;
    private readonly NativeRegion _blockMemory;
    private readonly NativeRegion _linkMemory;
    private readonly Block* _blocks;
    private readonly ushort* _links;
    private readonly int _blockCount;
    private readonly int _idleHigh,
        _idleLow;
    private readonly BlockWarmer? _warmer;
    private readonly Zone[] _zones;
    private int _idleCount;
    private bool _givingBack,
        _collapses;

    /// <summary>
    /// An arena of at least so many slots, in memory of its own, or in <paramref name="memory"/>, which must have
    /// <see cref="SlotsFor"/> of them.
    /// </summary>
    /// <param name="warmsAhead">Whether another thread gets the memory of the next blocks from the kernel, so that the
    /// owner seldom waits for that.</param>
    /// <param name="huge">Whether whole blocks are made resident, in huge pages; else what is touched is.</param>
    /// <param name="nodes">The node of each engine, or -1. A node gets a share of the blocks for each.</param>
    public SlotArena(
        long slots,
        NativeRegion? memory = null,
        bool warmsAhead = false,
        bool huge = true,
        int[]? nodes = null
    )
    {
        _blockCount = checked((int)((slots + SlotsPerBlock - 1) / SlotsPerBlock));
        Slots = SlotsFor(slots);
        _memory = memory ?? new NativeRegion(_blockCount * BlockBytes, BlockBytes);
        Invariant.Check(_memory.Bytes == _blockCount * BlockBytes);
        HugePages = huge && _memory.UseHugePages();
        _collapses = huge && _memory.IsShared;
        if (warmsAhead)
            _warmer = new BlockWarmer(_memory, BlockBytes);
        _blockMemory = new NativeRegion((long)_blockCount * sizeof(Block));
        _linkMemory = new NativeRegion(Slots * sizeof(ushort));
        _blocks = (Block*)_blockMemory.Start;
        _links = (ushort*)_linkMemory.Start;
        nodes ??= [-1];
        _zones =
        [
            .. nodes
                .Distinct()
                .Select(static node => new Zone
                {
                    Node = node,
                    Cold = None,
                    Idle = None,
                    Partial = None,
                }),
        ];
        for (int zone = 0, shares = 0, first = 0, end; zone < _zones.Length; zone++, first = end)
        {
            shares += nodes.AsSpan().Count(_zones[zone].Node);
            end = (int)((long)_blockCount * shares / nodes.Length);
            PlacementRefused |= !TryPlace(zone, first, end);
        }
        Free = Slots;
        _idleHigh = Math.Max(16, _blockCount / 8);
        _idleLow = _idleHigh / 2;
    }

    public Lock Gate { get; } = new();

    /// <summary>Slots in all.</summary>
    public long Slots { get; }

    /// <summary>How many slots an arena has that was asked for so many.</summary>
    public static long SlotsFor(long slots) => (slots + SlotsPerBlock - 1) / SlotsPerBlock * SlotsPerBlock;

    /// <summary>Slots not given out.</summary>
    public long Free { get; private set; }

    /// <summary>Bytes of blocks that hold memory.</summary>
    public long ResidentBytes { get; private set; }

    /// <summary>Whether the kernel was willing to use huge pages.</summary>
    public bool HugePages { get; }

    /// <summary>Whether the kernel has refused to put a zone on its node.</summary>
    public bool PlacementRefused { get; }

    /// <summary>The zone of one of the nodes that the arena was made for.</summary>
    public int ZoneOf(int node) => Array.FindIndex(_zones, zone => zone.Node == node);

    public byte* Address(uint slot) => _memory.Start + ((long)(slot - 1) << Layout.PageShift);

    /// <summary>The slot at an address that <see cref="Address"/> gave.</summary>
    public uint SlotAt(byte* address) => (uint)((address - _memory.Start) >> Layout.PageShift) + 1;

    /// <summary>A slot with undefined contents, of another zone only if this one is full; 0 when all are.</summary>
    public uint Allocate(int zone = 0)
    {
        int b = _zones[zone].Partial;
        if (b == None && (b = FindBlock(zone)) == None)
            return 0;
        Block* block = _blocks + b;
        uint index;
        if (block->FirstFree != EndOfList)
        {
            index = block->FirstFree;
            block->FirstFree = _links[((long)b * SlotsPerBlock) + index];
        }
        else
        {
            index = block->Untouched++;
        }
        if (block->Used + block->Holes == SlotsPerBlock)
            SetHoles(block, block->Holes - 1);
        if (++block->Used == SlotsPerBlock)
        {
            Unlink(ref ZoneAt(b).Partial, b);
            block->State = BlockState.Full;
        }
        Free--;
        return (uint)((b * SlotsPerBlock) + index + 1);
    }

    public void Release(uint slot)
    {
        uint number = slot - 1;
        int b = (int)(number / SlotsPerBlock);
        Block* block = _blocks + b;
        Invariant.Check(number < Slots && block->Used > 0);
        ushort index = (ushort)(number % SlotsPerBlock);
        _links[number] = block->FirstFree;
        block->FirstFree = index;
        Free++;
        if (block->State == BlockState.Full)
        {
            block->State = BlockState.Partial;
            Push(ref ZoneAt(b).Partial, b);
        }
        if (--block->Used != 0)
            return;
        Unlink(ref ZoneAt(b).Partial, b);
        PushIdle(b);
    }

    /// <summary>Whether <see cref="GiveBack"/> would.</summary>
    public bool HasManyIdle => _idleCount > (_givingBack ? _idleLow : _idleHigh);

    /// <summary>
    /// Gives one idle block back to the kernel when there are many; false: nothing to do. Once begun it goes on to the
    /// low mark, so that a load that swings around the high mark doesn't pay for the same memory again and again.
    /// </summary>
    public bool GiveBack()
    {
        if (!HasManyIdle)
            return false;
        DiscardIdle();
        _givingBack = _idleCount > _idleLow;
        return true;
    }

    public void Dispose()
    {
        _warmer?.Wait();
        _memory.Dispose();
        _blockMemory.Dispose();
        _linkMemory.Dispose();
    }

    private void DiscardIdle()
    {
        int fullest = 0;
        for (int zone = 1; zone < _zones.Length; zone++)
            fullest = _zones[zone].IdleCount > _zones[fullest].IdleCount ? zone : fullest;
        int b = PopIdle(ref _zones[fullest]);
        _memory.Discard(b * BlockBytes, BlockBytes);
        ResidentBytes -= BlockBytes;
        _blocks[b].State = BlockState.Cold;
        Push(ref ZoneAt(b).Cold, b);
    }

    // One range for each zone: a policy for each block would exceed the kernel's limit on mappings.
    private bool TryPlace(int zone, int first, int end)
    {
        for (int b = end - 1; b >= first; b--)
        {
            _blocks[b] = new Block { State = BlockState.Cold, Zone = (byte)zone };
            Push(ref _zones[zone].Cold, b);
        }
        return _zones[zone].Node < 0
            || MemoryPolicy.TryPrefer(
                _memory.Start + (first * BlockBytes),
                (end - first) * BlockBytes,
                _zones[zone].Node
            );
    }

    private ref Zone ZoneAt(int block) => ref _zones[_blocks[block].Zone];

    private int FindBlock(int preferred)
    {
        int b = None;
        for (int i = 0; i < _zones.Length && b == None; i++)
        {
            ref Zone zone = ref _zones[(preferred + i) % _zones.Length];
            b = zone.Partial != None ? zone.Partial : Activate(ref zone);
        }
        return b;
    }

    private int Activate(ref Zone zone)
    {
        // Partial blocks fill first, so the holes are gone.
        if (_avoidsHugePages && !_isShort)
            _avoidsHugePages = !_memory.UseHugePages();
        bool needsWarm =
            zone is { Idle: None, Cold: None } && _warmer is { Blocks: > 0 } && ZoneAt(_warmer.First).Node == zone.Node;
        if (needsWarm || _warmer is { Blocks: > 0, Done: true })
            TakeWarm();
        int b = zone.Idle != None ? PopIdle(ref zone) : None;
        if (b == None)
        {
            b = zone.Cold;
            if (b == None)
                return None;
            Unlink(ref zone.Cold, b);
            ResidentBytes += BlockBytes;
            if (_collapses && !_isShort && !_avoidsHugePages)
                WarmUp(b);
        }
        Block* block = _blocks + b;
        block->State = BlockState.Partial;
        block->FirstFree = EndOfList;
        block->Untouched = 0;
        Push(ref zone.Partial, b);
        if (
            !_isShort
            && _warmer is { Blocks: 0 }
            && zone.IdleCount < BlocksAtOnce
            && zone.Cold is not None and int first
        )
            _warmer.Begin(first, TakeCold(first, BlocksAtOnce, block->Zone));
        return b;
    }

    /// <summary>
    /// Huge pages for a block that was cold, and for those behind it: the call waits for all processors each time.
    /// </summary>
    private void WarmUp(int first)
    {
        int count = 1 + TakeCold(first + 1, BlocksAtOnce - 1, _blocks[first].Zone);
        for (int b = first + 1; b < first + count; b++)
            BecomeIdle(b);
        _collapses = _memory.Collapse(first * BlockBytes, count * BlockBytes);
    }

    /// <summary>
    /// Blocks that were warmed are idle now. Waits for them if need be: the last ones there are may be among them.
    /// </summary>
    private void TakeWarm()
    {
        if (_warmer is not { Blocks: > 0 } warmer)
            return;
        warmer.Wait();
        for (int b = warmer.First + warmer.Blocks - 1; b >= warmer.First; b--)
            BecomeIdle(b);
        warmer.End();
    }

    /// <summary>Takes cold blocks that follow one another off their list, to be warmed. Returns how many.</summary>
    private int TakeCold(int first, int most, byte zone)
    {
        int count = 0;
        for (int b = first; count < most && b < _blockCount; b++, count++)
        {
            if (_blocks[b].State != BlockState.Cold || _blocks[b].Zone != zone)
                break;
            Unlink(ref _zones[zone].Cold, b);
            _blocks[b].State = BlockState.Warming;
        }
        return count;
    }

    private void BecomeIdle(int b)
    {
        PushIdle(b);
        ResidentBytes += BlockBytes;
    }

    private void PushIdle(int b)
    {
        Push(ref ZoneAt(b).Idle, b);
        _blocks[b].State = BlockState.Idle;
        ZoneAt(b).IdleCount++;
        _idleCount++;
    }

    private int PopIdle(ref Zone zone)
    {
        int b = zone.Idle;
        Unlink(ref zone.Idle, b);
        SetHoles(_blocks + b, 0);
        zone.IdleCount--;
        _idleCount--;
        return b;
    }

    private void Push(ref int head, int b)
    {
        _blocks[b].Previous = None;
        _blocks[b].Next = head;
        if (head != None)
            _blocks[head].Previous = b;
        head = b;
    }

    private void Unlink(ref int head, int b)
    {
        Block* block = _blocks + b;
        if (block->Previous != None)
            _blocks[block->Previous].Next = block->Next;
        else
            head = block->Next;
        if (block->Next != None)
            _blocks[block->Next].Previous = block->Previous;
    }
}
