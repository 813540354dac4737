using System.Numerics;
using Rum.Core;

namespace Rum.Pager.Paging;

/// <summary>
/// A set of frames, from which runs are taken. It has a word for each block of 64, and keeps the blocks that have some
/// frames and those that have all in a list each.
/// </summary>
internal sealed class FrameSet
{
    internal const int Run = 64;

    private const int LookAtMost = 4;

    private readonly ulong[] _words;
    private readonly int[] _next;
    private readonly int[] _previous;
    private readonly int _someHead;
    private readonly int _fullHead;

    /// <param name="frames">A multiple of 64.</param>
    internal FrameSet(int frames, bool isFull)
    {
        int blocks = frames / Run;
        _words = new ulong[blocks];
        _next = new int[blocks + 2];
        _previous = new int[blocks + 2];
        _someHead = blocks;
        _fullHead = blocks + 1;
        _next[_someHead] = _previous[_someHead] = _someHead;
        _next[_fullHead] = _previous[_fullHead] = _fullHead;
        for (int block = isFull ? blocks - 1 : -1; block >= 0; block--)
        {
            _words[block] = ulong.MaxValue;
            Count += Run;
            Link(block, _fullHead);
        }
    }

    internal int Count { get; private set; }

    internal bool Contains(int frame) => (_words[frame / Run] >> frame & 1) != 0;

    internal void Add(int frame)
    {
        int block = frame / Run;
        ulong old = _words[block];
        ulong bit = 1UL << (frame % Run);
        Invariant.Check((old & bit) == 0);
        _words[block] = old | bit;
        Count++;
        if (old == 0)
        {
            Link(block, _someHead);
        }
        else if ((old | bit) == ulong.MaxValue)
        {
            Unlink(block);
            Link(block, _fullHead);
        }
    }

    internal int Take(int want, out int got) => TakeFrom(Choose(want), want, out got);

    /// <summary>The lowest run that is long enough, for a small set whose frames take memory once used.</summary>
    internal int TakeLowest(int want, out int got)
    {
        for (int block = 0; block < _words.Length; block++)
            if (Longest(_words[block], want).Length >= want)
                return TakeFrom(block, want, out got);
        return Take(want, out got);
    }

    private int TakeFrom(int block, int want, out int got)
    {
        Invariant.Check(Count > 0);
        ulong word = _words[block];
        (int start, int length) = Longest(word, want);
        got = Math.Min(length, want);
        ulong left = word & ~(ulong.MaxValue >> (Run - got) << start);
        _words[block] = left;
        Count -= got;
        if (left == 0 || word == ulong.MaxValue)
        {
            Unlink(block);
            if (left != 0)
                Link(block, _someHead);
        }

        return block * Run + start;
    }

    /// <summary>
    /// A block with a long enough run: one that is begun if it is near, so that whole ones stay whole for whole
    /// windows.
    /// </summary>
    private int Choose(int want)
    {
        int best = -1,
            bestLength = 0,
            looked = 0;
        for (int block = _next[_someHead]; block != _someHead && looked < LookAtMost; block = _next[block], looked++)
        {
            int length = want == 1 ? 1 : Longest(_words[block], want).Length;
            if (length >= want)
                return block;
            if (length > bestLength)
                (best, bestLength) = (block, length);
        }

        int full = _next[_fullHead];
        return full != _fullHead ? full : best;
    }

    private void Link(int block, int head)
    {
        int next = _next[head];
        _next[block] = next;
        _previous[block] = head;
        _previous[next] = block;
        _next[head] = block;
    }

    private void Unlink(int block)
    {
        _next[_previous[block]] = _next[block];
        _previous[_next[block]] = _previous[block];
    }

    /// <summary>The first run of at least <paramref name="want"/> bits, else the longest.</summary>
    internal static (int Start, int Length) Longest(ulong word, int want)
    {
        int bestStart = 0,
            best = 0;
        for (int at = BitOperations.TrailingZeroCount(word); at < Run; )
        {
            int length = Math.Min(BitOperations.TrailingZeroCount(~(word >> at)), Run - at);
            if (length > best)
                (bestStart, best) = (at, length);
            if (best >= want || at + length >= Run)
                break;
            at += length;
            ulong rest = word >> at;
            if (rest == 0)
                break;
            at += BitOperations.TrailingZeroCount(rest);
        }

        return (bestStart, best);
    }
}
