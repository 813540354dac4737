using System.Numerics;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;

namespace Rum.FastPath.Keys;

/// <summary>
/// Keeps floods away from the page thread, which would wake for each frame only to drop it: when too many useless
/// frames come, the driver's filter passes only a sample of their kind. Frames under a key always pass. Handshakes that
/// name the cluster's root key, whose id only key holders and eavesdroppers know, are a kind of their own.
/// </summary>
internal sealed unsafe class FloodGate(IFilteringDriver driver, SealPolicy policy, FrameMark mark)
{
    // It closes within a turn and opens gradually, since a flood may pause.
    private const long TurnNs = 50_000_000,
        CalmNs = 1_000_000_000;

    // Honest handshakes are sampled with the others, so this begins late, at 20,000 a second, and stays mild.
    private Sampler _handshakes = new(perTurnMax: 1000, oddsMax: 2);
    private Sampler _others = new(perTurnMax: 10, oddsMax: 20);
    private FrameFilter? _filter;
    private long _turnNs;
    private uint _lost;

    /// <summary>Frames that were kept away.</summary>
    public long Filtered { get; private set; }

    /// <summary>Counts a frame that led to nothing, by the kind that the filter takes it for.</summary>
    public void CountUseless(in RxFrame frame)
    {
        if (mark.IsIn(((EncryptedFrame*)frame.Header)->KeyId))
            return;
        if (frame.PayloadLength == HandshakeFrames.InitiationBytes && NamesRoot(*(uint*)frame.Payload))
            _handshakes.Count++;
        else
            _others.Count++;
    }

    /// <summary>Changes the filter when it is time to. There is none while strangers are served.</summary>
    public void Adjust(long nowNs)
    {
        bool guarded = policy.Rule == SealRule.Require;
        if (nowNs - _turnNs < TurnNs && (guarded || _filter is null))
            return;
        long turns = Math.Max((nowNs - _turnNs) / TurnNs, 1);
        _turnNs = nowNs;
        uint lost = driver.FramesLost;
        if (_filter is not null)
            Filtered += lost - _lost;
        _lost = lost;
        IReadOnlyList<ulong> roots = policy.Keys.RootIds;
        bool changed = _handshakes.EndTurn(turns, nowNs, guarded) | _others.EndTurn(turns, nowNs, guarded);
        if (!changed && (_filter is null || _filter.Roots == roots))
            return;
        _filter =
            _handshakes.Odds + _others.Odds == 0
                ? null
                : new FrameFilter(mark, HandshakeFrames.InitiationBytes, roots, _handshakes.Odds, _others.Odds);
        driver.SetFilter(_filter);
    }

    private bool NamesRoot(uint start)
    {
        IReadOnlyList<ulong> roots = policy.Keys.RootIds;
        for (int i = 0; i < roots.Count; i++)
            if ((uint)roots[i] == start)
                return true;
        return false;
    }

    private struct Sampler(int perTurnMax, int oddsMax)
    {
        private long _calmSinceNs;

        public long Count;

        /// <summary>One in 2^this passes.</summary>
        public int Odds { get; private set; }

        /// <summary>True: the odds have changed.</summary>
        public bool EndTurn(long turns, long nowNs, bool guarded)
        {
            int before = Odds;
            long came = Count / turns;
            Count = 0;
            if (came >= perTurnMax / 4)
                _calmSinceNs = nowNs;
            long calm = (nowNs - _calmSinceNs) / CalmNs;
            _calmSinceNs += calm * CalmNs;
            Odds =
                !guarded ? 0
                : came > perTurnMax ? Math.Min(Odds + BitOperations.Log2((ulong)(came / perTurnMax)) + 1, oddsMax)
                : (int)Math.Max(0, Odds - calm);
            return Odds != before;
        }
    }
}
