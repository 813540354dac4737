namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>
/// The longest packet that reaches one peer (packetization-layer path MTU discovery, RFC 8899). Probes go in rounds,
/// the longest first, and the peer acknowledges those that fit its own MTU. One acknowledgement raises the limit. It
/// falls in the first answered round, and later after several rounds in which only shorter probes arrive. A peer that
/// never answers, as older releases don't, keeps the port's MTU. Sizes are bytes after the Ethernet header.
/// </summary>
internal struct PathMtu(int portMtu)
{
    /// <summary>The most probes of a round.</summary>
    public const int ProbesMax = 12;

    private const int MissesMax = 3,
        RoundsPerSearch = 8,
        BackOffMax = 6;
    private const long RetryNs = 30_000_000,
        ConfirmNs = 250_000_000;

    private readonly int _portMtu = portMtu;
    private int _ceiling = portMtu; // the lesser of both ports' MTUs
    private int _best, // of this round
        _bestOfMisses,
        _misses,
        _silentRounds,
        _rounds;
    private bool _answered;

    // Jumbo frames and their tunnels; a page in one packet, and in two; Ethernet and its tunnels; IPv6's least.
    private static ReadOnlySpan<int> Common => [8900, 8500, 4352, 2304, 1500, 1450, 1400, 1280, 576];

    public int Limit { get; private set; } = portMtu;

    /// <summary>When the next round is due, if anything is sent to the peer then.</summary>
    public long DueNs { get; private set; }

    /// <summary>Whether the last round got no answer at all.</summary>
    public readonly bool IsSilent => _silentRounds > 0;

    /// <summary>Concludes a round and begins the next; returns how many sizes to probe.</summary>
    public int BeginRound(long nowNs, Span<int> sizes)
    {
        _silentRounds = _best == 0 && _rounds > 0 ? _silentRounds + 1 : 0;
        if (_best > 0 && _best < Limit)
        {
            _bestOfMisses = Math.Max(_bestOfMisses, _best);
            if (++_misses == MissesMax)
                (Limit, _misses, _bestOfMisses) = (_bestOfMisses, 0, 0);
        }
        // The first rounds all search, in case a long probe was lost by chance.
        bool searches = _best < Limit || _rounds < MissesMax || (Limit < _ceiling && _rounds % RoundsPerSearch == 0);
        (_best, _rounds) = (0, _rounds == int.MaxValue ? MissesMax : _rounds + 1);
        DueNs = nowNs + (RetryNs << Math.Min(_silentRounds, BackOffMax));
        int count = 0;
        if (searches && _ceiling > Limit)
            sizes[count++] = _ceiling;
        foreach (int size in Common)
            if (searches && size < _ceiling && size > Limit)
                sizes[count++] = size;
        sizes[count++] = Limit;
        foreach (int size in Common)
            if (searches && size < Limit)
                sizes[count++] = size;
        return count;
    }

    /// <summary>The peer, whose port has <paramref name="peerMtu"/>, has received a probe of this round.</summary>
    public void Acknowledge(int size, int peerMtu, long nowNs)
    {
        _ceiling = Math.Min(_portMtu, peerMtu);
        _best = Math.Max(_best, Math.Min(size, _ceiling));
        if (!_answered || _best >= Limit || Limit > _ceiling)
        {
            (Limit, _misses, _bestOfMisses, _answered) = (_best, 0, 0, true);
            DueNs = nowNs + (Limit < _ceiling && _rounds < MissesMax ? RetryNs : ConfirmNs);
        }
        else
        {
            DueNs = Math.Min(DueNs, nowNs + RetryNs);
        }
    }

    /// <summary>The peer has sent a probe itself, so a round would be answered now.</summary>
    public void Wake(long nowNs) => DueNs = IsSilent ? Math.Min(DueNs, nowNs + RetryNs) : DueNs;
}
