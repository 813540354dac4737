using System.Numerics;

namespace Rum.Pager.Paging;

/// <summary>
/// Whether a page that comes back is admitted, and takes the place of another, or only passes through, on probation. A
/// program that goes round in more than its cache has hits only where some of its pages stay for good; most others need
/// what they used last. So both ways are always tried, the losing one on a sample of the memory (set dueling), and that
/// one wins whose pages stay away longer after their eviction.
/// </summary>
/// <remarks>Time is the ticks of <see cref="RefaultHistory"/>.</remarks>
internal sealed class AdmissionDuel(int cachePages)
{
    // In a smaller one probation would take too much.
    private const int CacheMin = 256;

    // One piece of memory in so many is in the sample, for some ticks.
    private const int SampleEvery = 64,
        SampleTicks = 8;

    // A piece is a part of the cache, within bounds: small ones cut the windows of scans, large ones are too few.
    private const int PiecePart = 32,
        PieceMin = 8,
        PieceMax = 512;

    // Probation begins with so much of the other's absence, and ends with so little: samples are noisy, and each change
    // of the winner mixes up what has stayed.
    private const double Begins = 1.1,
        Ends = 0.8;

    // A page that is back within this part of an admitted one's absence is worth more than that.
    private const int HotPart = 4;

    private readonly Absences _admitted = new(),
        _passed = new();

    private readonly int _pieceShift = BitOperations.Log2((uint)Math.Clamp(cachePages / PiecePart, PieceMin, PieceMax));
    private int _hotTicks;
    private bool _probationWins;

    internal void Tick(long now)
    {
        _admitted.Tick(now);
        _passed.Tick(now);
        double absence = _admitted.Mean;
        _hotTicks = (int)Math.Min(absence, Absences.Horizon) / HotPart;
        // Where hardly anything comes back, nothing is known.
        _probationWins = absence < 2 * Absences.Horizon && _passed.Mean > absence * (_probationWins ? Ends : Begins);
    }

    internal void Evicted(long now, bool fromProbation) => (fromProbation ? _passed : _admitted).Begin(now);

    /// <summary>A page is back, so many ticks after its eviction.</summary>
    internal void Returned(long now, bool fromProbation, int ticks) =>
        (fromProbation ? _passed : _admitted).End(now, ticks);

    /// <summary>Whether a page is admitted when it is back after so many ticks.</summary>
    internal bool Admits(long now, long page, int ticks)
    {
        if (cachePages < CacheMin || ticks <= _hotTicks)
            return true;
        long turn = (long)((ulong)(page >> _pieceShift) * 0x9E3779B97F4A7C15 >> 40) + (now / SampleTicks);
        return turn % SampleEvery == 0 ? _probationWins : !_probationWins;
    }
}
