using System.Runtime.InteropServices;

namespace Rum.Core.Ring;

/// <summary>
/// Continues an assignment of <see cref="ShardAssignment"/> by visiting only the copies that change their silo. First
/// copies are balanced by themselves, as are second copies and so on. Each copy remembers its home, so that a silo
/// which was away gets the same shards back. The result depends only on the targets, the homes and the change.
/// </summary>
internal sealed class IncrementalAssignment
{
    // Failure domains may rule out all shards of a donor.
    private const int TriesPerDonor = 8;

    // For each copy, the shards of each silo in ascending order.
    private readonly Dictionary<SiloId, List<int>>[] _shards;

    // The copies that are away from their home, by home.
    private readonly Dictionary<SiloId, SortedSet<(int Copy, int Shard)>> _lent = [];
    private IReadOnlyList<RingNode> _nodes = [];
    private FailureDomains _domains = new([], []);
    private List<int> _changed = [];

    /// <summary>Takes over both arrays, whose sets must all have the same size.</summary>
    public IncrementalAssignment(SiloSet[] targets, SiloSet[] homes)
    {
        (Targets, Homes) = (targets, homes);
        _shards = new Dictionary<SiloId, List<int>>[targets[0].Count];
        for (int copy = 0; copy < _shards.Length; copy++)
        {
            _shards[copy] = [];
            for (int shard = 0; shard < targets.Length; shard++)
                Index(copy, shard);
        }
    }

    public SiloSet[] Targets { get; }

    /// <summary>For each shard, the home of each copy. A silo may be there twice.</summary>
    public SiloSet[] Homes { get; }

    /// <summary>How often a silo was considered for a shard.</summary>
    public long Visits { get; private set; }

    /// <summary>Returns the shards whose target may have changed. A silo that has changed is in both lists.</summary>
    public List<int> Adjust(IReadOnlyList<RingNode> nodes, FailureDomains domains, SiloId[] gone, RingNode[] arrived)
    {
        (_nodes, _domains, _changed) = (nodes, domains, []);
        for (int copy = 0; copy < _shards.Length && gone.Length > 0; copy++)
            HandOut(copy, gone, nodes.Except(arrived));
        foreach (RingNode node in arrived)
        {
            bool isNew = LentBy(node.Silo).Count == 0;
            HashSet<SiloId> relieved = TakeBack(node);
            if (domains.IsNeededByAll(node.Silo, _shards.Length))
                Separate(node.Silo);
            for (int copy = 0; copy < _shards.Length; copy++)
                Fill(copy, node, nodes.Where(it => relieved.Contains(it.Silo)), isNew);
        }
        return _changed;
    }

    // Each copy goes to the emptiest silo among those that are farthest from the other copies.
    private void HandOut(int copy, SiloId[] gone, IEnumerable<RingNode> staying)
    {
        var receivers = new SortedSet<Load>(staying.Select(it => LoadOf(copy, it, 1)));
        foreach (int shard in gone.SelectMany(it => ShardsOf(copy, it)).ToArray())
        {
            int[] others = OthersOf(copy, shard);
            (Load Load, int Score) best = (default, -1);
            foreach (Load load in receivers.Where(it => !Targets[shard].Contains(it.Node.Silo)))
            {
                if (Score(load.Node.Silo, others) is var score && score > best.Score)
                    best = (load, score);
                if (best.Score == _domains.Best(others))
                    break;
            }
            receivers.Remove(best.Load);
            Move(copy, shard, best.Load.Node.Silo, rehomes: false);
            receivers.Add(LoadOf(copy, best.Load.Node, 1));
        }
    }

    // Returns the silos that had them meanwhile. A silo that comes back smaller takes only some.
    private HashSet<SiloId> TakeBack(RingNode node)
    {
        HashSet<SiloId> relieved = [];
        foreach (IGrouping<int, int> shards in LentBy(node.Silo).ToLookup(static it => it.Copy, static it => it.Shard))
        {
            int copy = shards.Key;
            double highest = _nodes.Max(it => LoadOf(copy, it, -1).Ratio);
            foreach (int shard in shards)
            {
                if (LoadOf(copy, node, -1).Ratio > highest || Gain(copy, shard, node.Silo) < 0)
                    continue;
                relieved.Add(Targets[shard][copy]);
                Move(copy, shard, node.Silo, rehomes: false);
            }
        }
        return relieved;
    }

    private void Separate(SiloId silo)
    {
        for (int shard = 0; shard < Targets.Length; shard++)
        {
            int copy = Enumerable.Range(0, _shards.Length).MaxBy(it => (Gain(it, shard, silo), IsLent(it, shard), it));
            if (Gain(copy, shard, silo) > 0)
                Move(copy, shard, silo, rehomes: false);
        }
    }

    // Each receiver takes from the fullest silos until it would be fuller than they. The arrived silo gives nothing.
    private void Fill(int copy, RingNode arrived, IEnumerable<RingNode> relieved, bool isNew)
    {
        var donors = new SortedSet<Load>(_nodes.Select(it => LoadOf(copy, it, -1)));
        foreach (RingNode receiver in relieved.Prepend(arrived))
        {
            List<Load> passed = [];
            donors.Remove(LoadOf(copy, receiver, -1));
            while (donors.Count > 0 && donors.Max is var donor && donor.Ratio >= LoadOf(copy, receiver, 1).Ratio)
            {
                donors.Remove(donor);
                if (TryTake(copy, ShardsOf(copy, donor.Node.Silo), receiver.Silo, isNew))
                    donors.Add(LoadOf(copy, donor.Node, -1));
                else
                    passed.Add(donor);
            }
            donors.UnionWith(receiver == arrived ? passed : passed.Append(LoadOf(copy, receiver, -1)));
        }
    }

    private bool TryTake(int copy, List<int> shards, SiloId silo, bool isNew)
    {
        int start = (int)(StableHash.Mix(silo.Value, (ulong)(shards[0] + shards.Count)) % (ulong)shards.Count);
        for (int i = 0; i < Math.Min(TriesPerDonor, shards.Count); i++)
        {
            int shard = shards[(start + i) % shards.Count];
            if (Gain(copy, shard, silo) < 0)
                continue;
            Move(copy, shard, silo, rehomes: isNew || !IsLent(copy, shard));
            return true;
        }
        return false;
    }

    // How much farther apart the copies would be with this one on a silo; negative if it must not go there.
    private int Gain(int copy, int shard, SiloId silo)
    {
        int[] others = OthersOf(copy, shard);
        return Targets[shard].Contains(silo) ? -1 : Score(silo, others) - Score(Targets[shard][copy], others);
    }

    private int Score(SiloId silo, int[] others)
    {
        Visits++;
        return _domains.Score(_domains.NodeOf(silo), others);
    }

    private int[] OthersOf(int copy, int shard) =>
        [
            .. Enumerable
                .Range(0, _shards.Length)
                .Where(it => it != copy)
                .Select(it => _domains.NodeOf(Targets[shard][it]))
                .Where(static it => it >= 0),
        ];

    private void Move(int copy, int shard, SiloId to, bool rehomes)
    {
        ShardsOf(copy, Targets[shard][copy]).Remove(shard);
        LentBy(Homes[shard][copy]).Remove((copy, shard));
        Targets[shard] = With(Targets[shard], copy, to);
        if (rehomes)
            Homes[shard] = With(Homes[shard], copy, to);
        Index(copy, shard);
        _changed.Add(shard);
    }

    private void Index(int copy, int shard)
    {
        List<int> shards = ShardsOf(copy, Targets[shard][copy]);
        shards.Insert(~shards.BinarySearch(shard), shard);
        if (IsLent(copy, shard))
            LentBy(Homes[shard][copy]).Add((copy, shard));
    }

    private bool IsLent(int copy, int shard) => Targets[shard][copy] != Homes[shard][copy];

    private List<int> ShardsOf(int copy, SiloId silo) =>
        CollectionsMarshal.GetValueRefOrAddDefault(_shards[copy], silo, out _) ??= [];

    private SortedSet<(int Copy, int Shard)> LentBy(SiloId silo) =>
        CollectionsMarshal.GetValueRefOrAddDefault(_lent, silo, out _) ??= [];

    private Load LoadOf(int copy, RingNode node, int more) =>
        new(
            (double)(ShardsOf(copy, node.Silo).Count + more) / node.Capacity,
            StableHash.Mix(node.Silo.Value, (ulong)copy),
            node
        );

    private static SiloSet With(SiloSet set, int copy, SiloId silo) =>
        SiloSet.Of([.. Enumerable.Range(0, set.Count).Select(it => it == copy ? silo : set[it])]);

    // Ties fall differently for each copy, so that no silo gets the odd shard of all.
    private readonly record struct Load(double Ratio, ulong Tie, RingNode Node) : IComparable<Load>
    {
        public int CompareTo(Load other) =>
            (Ratio, Tie, Node.Silo.Value).CompareTo((other.Ratio, other.Tie, other.Node.Silo.Value));
    }
}
