namespace Rum.Core.Ring;

/// <summary>
/// Which nodes of a ring fail together, at several levels such as rack and machine. Scores how well a further copy on
/// a node is separated from the copies before it; a higher level outweighs all lower ones.
/// </summary>
internal sealed class FailureDomains
{
    // For each level, from the most important: each node's domain, and how many domains there are.
    private readonly List<(int[] OfNode, int Count)> _levels = [];
    private readonly Dictionary<SiloId, int> _nodeOf;

    /// <param name="nodes">The ring's nodes.</param>
    /// <param name="levels">From the most important; each names a silo's domain.</param>
    public FailureDomains(IReadOnlyList<RingNode> nodes, IEnumerable<Func<SiloId, string>> levels)
    {
        _nodeOf = nodes.Index().ToDictionary(static it => it.Item.Silo, static it => it.Index);
        foreach (Func<SiloId, string> domainOf in levels)
        {
            var numbers = new Dictionary<string, int>();
            int[] ofNode = new int[nodes.Count];
            for (int i = 0; i < ofNode.Length; i++)
            {
                string domain = domainOf(nodes[i].Silo);
                numbers.TryAdd(domain, numbers.Count);
                ofNode[i] = numbers[domain];
            }
            // A level at which all nodes are alike, or all differ, decides nothing.
            if (numbers.Count > 1 && numbers.Count < nodes.Count)
                _levels.Add((ofNode, numbers.Count));
        }
    }

    /// <summary>One bit for each level at which the node differs from all nodes before.</summary>
    public int Score(int node, ReadOnlySpan<int> before)
    {
        int score = 0;
        foreach ((int[] ofNode, _) in _levels)
            score = (score << 1) | (IsNew(ofNode, node, before) ? 1 : 0);
        return score;
    }

    /// <summary>No node scores higher than this.</summary>
    public int Best(ReadOnlySpan<int> before)
    {
        int score = 0;
        foreach ((int[] ofNode, int count) in _levels)
        {
            int used = 0;
            for (int i = 0; i < before.Length; i++)
                used += IsNew(ofNode, before[i], before[..i]) ? 1 : 0;
            score = (score << 1) | (used < count ? 1 : 0);
        }
        return score;
    }

    /// <summary>Higher for a set of the ring's silos that spans more domains.</summary>
    public int Separation(SiloSet silos)
    {
        Span<int> nodes = stackalloc int[silos.Count];
        int score = 0;
        foreach ((int[] ofNode, _) in _levels)
        {
            score *= SiloSet.Max + 1;
            for (int i = 0; i < nodes.Length; i++)
            {
                nodes[i] = _nodeOf[silos[i]];
                score += IsNew(ofNode, nodes[i], nodes[..i]) ? 1 : 0;
            }
        }
        return score;
    }

    /// <summary>The index of a silo among the ring's nodes; -1 if it is none.</summary>
    public int NodeOf(SiloId silo) => _nodeOf.GetValueOrDefault(silo, -1);

    /// <summary>Whether a silo is alone in one of so few domains that each must have a copy of every shard.</summary>
    public bool IsNeededByAll(SiloId silo, int copies) =>
        _levels.Exists(level => level.Count <= copies && level.OfNode.AsSpan().Count(level.OfNode[_nodeOf[silo]]) == 1);

    private static bool IsNew(int[] ofNode, int node, ReadOnlySpan<int> before)
    {
        foreach (int earlier in before)
        {
            if (ofNode[earlier] == ofNode[node])
                return false;
        }
        return true;
    }
}
