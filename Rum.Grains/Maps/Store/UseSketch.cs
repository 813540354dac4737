using System.Numerics;
using StableHash = Rum.Core.Ring.StableHash;

namespace Rum.Grains.Maps.Store;

/// <summary>
/// Estimates how often and how recently keys were used: a count-min sketch whose counts decay (LRFU). It is not stored,
/// so a read writes no page, and a new owner of the partition starts without it.
/// </summary>
internal sealed class UseSketch
{
    private const int SlotsMin = 1 << 10,
        SlotsMax = 1 << 20,
        SlotsPerEntry = 8;

    // A use counts half after so many later uses for each entry.
    private const int HalfLifeUses = 3;

    // Lets a key that is no longer popular be forgotten within four half-lives.
    private const int UsesMax = 16;

    // Instead of all counts decaying, the weight of a use grows, up to this.
    private const int WeightMax = 16;

    private Half[] _slots = [];
    private double _weight = 1;

    /// <summary>A use gives at least this score, so that a new entry is not the next to be evicted.</summary>
    public float Floor { get; set; }

    /// <summary>Comparable with that of other keys until the next use.</summary>
    public float ScoreOf(ulong hash)
    {
        (int one, int other) = SlotsOf(hash);
        return _slots.Length == 0 ? 0 : (float)Half.Min(_slots[one], _slots[other]);
    }

    public void Touch(ulong hash, long entries)
    {
        int slots = (int)Math.Clamp(entries * SlotsPerEntry, SlotsMin, SlotsMax);
        if (slots > _slots.Length || slots < _slots.Length / 8)
            Resize((int)BitOperations.RoundUpToPowerOf2((uint)slots));
        var score = (Half)Math.Min(Math.Max(ScoreOf(hash) + _weight, Floor), UsesMax * _weight);
        (int one, int other) = SlotsOf(hash);
        (_slots[one], _slots[other]) = (Half.Max(_slots[one], score), Half.Max(_slots[other], score));
        _weight *= 1 + (Math.Log(2) / (HalfLifeUses * (entries + 1)));
        if (_weight < WeightMax)
            return;
        (_weight, Floor) = (_weight / WeightMax, Floor / WeightMax);
        foreach (ref Half slot in _slots.AsSpan())
            slot /= (Half)WeightMax;
    }

    private (int, int) SlotsOf(ulong hash)
    {
        ulong mixed = StableHash.Mix(hash);
        return ((int)mixed & (_slots.Length - 1), (int)(mixed >> 32) & (_slots.Length - 1));
    }

    private void Resize(int length)
    {
        var slots = new Half[length];
        for (int i = 0; _slots.Length > 0 && i < Math.Max(length, _slots.Length); i++)
            slots[i % length] = Half.Max(slots[i % length], _slots[i % _slots.Length]);
        _slots = slots;
    }
}
