using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Ring;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>
/// Where the ring's shards belong. Among few silos any change moves a large part of them, so all are computed from the
/// members. A large cluster adjusts the targets that it has, which makes them part of the state.
/// </summary>
internal sealed class ShardTargets(ClusterPolicy policy, SiloTable silos, int ringShards)
{
    // Far apart, because the return to computed targets moves many shards.
    private const int AdjustsAbove = 64,
        ComputesUpTo = 32;

    // All by block; pinned blocks have no entry.
    private readonly Dictionary<int, SiloSet[]> _targets = [];
    private readonly Dictionary<int, FailureDomains> _domains = [];
    private readonly SortedDictionary<int, IncrementalAssignment> _adjusted = [];

    // The silos that the targets were made for, by number.
    private Placed[] _placed = [];
    private HashRing? _ring;

    private readonly record struct Placed(RingNode Node, string Rack, string Machine);

    /// <summary>How often a shard's target was considered. Not part of the state.</summary>
    public long Visits { get; private set; }

    public SiloSet this[int index] => _targets[index / ringShards][index % ringShards];

    public FailureDomains DomainsOf(int index) => _domains[index / ringShards];

    /// <summary>Follows the members and blocks. Returns the shards whose target may have changed.</summary>
    public List<int> Update(IReadOnlyList<ShardBlock> blocks)
    {
        Placed[] placed =
        [
            .. silos
                .Values.Where(static it => it is { Takes: true, Member.Capacity: > 0 })
                .Select(static it => new Placed(
                    new(it.Member.Id, it.Member.Capacity),
                    it.Member.Label,
                    it.Member.Machine
                )),
        ];
        RingNode[] nodes = Array.ConvertAll(placed, static it => it.Node),
            arrived = [.. placed.Except(_placed).Select(static it => it.Node)];
        SiloId[] gone = [.. _placed.Except(placed).Select(static it => it.Node.Silo)];
        _placed = placed;
        if (nodes.Length - arrived.Length <= ComputesUpTo)
            _adjusted.Clear();

        List<int> changed = [];
        foreach ((int number, ShardBlock block) in blocks.Index().Where(static it => !it.Item.Pinned))
        {
            _domains[number] = DomainsOf(block, nodes);
            List<int> shards;
            if (_adjusted.ContainsKey(number) && _targets[number][0].Count != block.Copies)
                Recount(number, block, nodes);
            if (_adjusted.TryGetValue(number, out IncrementalAssignment? kept))
            {
                long before = kept.Visits;
                shards = kept.Adjust(nodes, _domains[number], gone, arrived);
                Visits += kept.Visits - before;
            }
            else
                shards = Compute(number, block, nodes);
            changed.AddRange(shards.Select(it => (number * ringShards) + it));
        }
        return changed;
    }

    /// <summary>From now on a large cluster adjusts its targets. Reading a checkpoint must not cause this.</summary>
    public void KeepIfLarge()
    {
        if (policy.Level < FeatureLevel.V04 || (_adjusted.Count == 0 && _placed.Length <= AdjustsAbove))
            return;
        foreach ((int number, SiloSet[] targets) in _targets.Where(it => !_adjusted.ContainsKey(it.Key)))
            _adjusted[number] = new IncrementalAssignment(targets, [.. targets]);
    }

    public void Write(ref SpanWriter to)
    {
        to.U32(_adjusted.Count == 0 ? 0 : (uint)_placed.Length);
        foreach (Placed silo in _adjusted.Count == 0 ? [] : _placed)
        {
            to.U16(silo.Node.Silo.Value);
            to.I64(silo.Node.Capacity);
            to.String(silo.Rack);
            to.String(silo.Machine);
        }
        foreach (IncrementalAssignment block in _adjusted.Values)
        {
            foreach (SiloSet set in block.Targets.Concat(block.Homes))
                for (int copy = 0; copy < set.Count; copy++)
                    to.U16(set[copy].Value);
        }
    }

    public bool Read(ref SpanReader from, IReadOnlyList<ShardBlock> blocks)
    {
        _placed = new Placed[from.Count(2 + 8 + 2 + 2)];
        for (int i = 0; i < _placed.Length; i++)
            _placed[i] = new Placed(new(new SiloId(from.U16()), from.I64()), from.String(), from.String());
        HashSet<SiloId> known = [.. _placed.Select(static it => it.Node.Silo)];
        foreach ((int number, ShardBlock block) in blocks.Index().Where(it => known.Count > 0 && !it.Item.Pinned))
        {
            var sets = new SiloSet[2 * ringShards];
            for (int i = 0; i < sets.Length; i++)
                sets[i] = ReadSet(ref from, block.Copies);
            SiloSet[] targets = _targets[number] = sets[..ringShards];
            if (sets.Any(it => it.Count != block.Copies) || !targets.All(IsValid))
                return false;
            _adjusted[number] = new IncrementalAssignment(targets, sets[ringShards..]);
        }
        return !from.Failed && known.Count == _placed.Length;

        bool IsValid(SiloSet set) => set.IsSound && Enumerable.Range(0, set.Count).All(it => known.Contains(set[it]));
    }

    // Unlike other sets, the homes of a shard may name a silo twice.
    private static SiloSet ReadSet(ref SpanReader from, int copies)
    {
        Span<SiloId> set = stackalloc SiloId[copies];
        foreach (ref SiloId silo in set)
            silo = new SiloId(from.U16());
        return SiloSet.Of(set);
    }

    private List<int> Compute(int number, ShardBlock block, RingNode[] nodes)
    {
        if (_ring is null || !_ring.Nodes.SequenceEqual(nodes))
            _ring = new HashRing(_ring, nodes);
        SiloSet[]? before = _targets.GetValueOrDefault(number);
        SiloSet[] now = _targets[number] = ShardAssignment.Assign(_ring, ringShards, block.Copies, _domains[number]);
        Visits += ringShards;
        return [.. Enumerable.Range(0, ringShards).Where(it => before?[it] != now[it])];
    }

    // Each shard keeps its first silos, and takes further ones from those that it would have if it were computed.
    private void Recount(int number, ShardBlock block, RingNode[] nodes)
    {
        SiloSet[] before = _targets[number];
        Compute(number, block, nodes);
        SiloSet[] now = _targets[number];
        for (int shard = 0; shard < now.Length; shard++)
        {
            List<SiloId> kept = [.. before[shard].Take(block.Copies).ToArray()];
            while (kept.Count < block.Copies)
                kept.Add(now[shard].ToArray().Except(kept).MaxBy(it => Separation([.. kept, it])));
            now[shard] = SiloSet.Of([.. kept]);
        }
        _adjusted[number] = new IncrementalAssignment(now, [.. now]);

        int Separation(ReadOnlySpan<SiloId> set) => _domains[number].Separation(SiloSet.Of(set));
    }

    // Where there is only one machine, different addresses (NICs or network namespaces) are the next best thing.
    private FailureDomains DomainsOf(ShardBlock block, RingNode[] nodes)
    {
        var levels = new List<Func<SiloId, string>>();
        if (block.Racks)
            levels.Add(silo => silos[silo.Value].Member.Label);
        if (block.Copies > 1 && policy.Level != FeatureLevel.Released)
        {
            bool oneMachine = _placed.All(it => it.Machine == _placed[0].Machine);
            levels.Add(silo => oneMachine ? silos[silo.Value].Member.Address : silos[silo.Value].Member.Machine);
        }
        return new FailureDomains(nodes, levels);
    }
}
