using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Cache.Bench;

/// <summary>
/// Answers each read at once with the same image, and counts the pages that were prefetched and then used.
/// </summary>
internal sealed unsafe class ReplayedSilo(byte* image) : IPageChannel
{
    private readonly Queue<PageCompletion> _answers = new();
    private readonly HashSet<long> _guesses = [];

    /// <summary>The page that is waited for; -1: none.</summary>
    public long Asked { get; set; } = -1;

    public long Fetched { get; private set; }

    public long Guesses { get; private set; }

    public long UsedGuesses { get; private set; }

    public int Capacity => 256;

    public int Outstanding => _answers.Count;

    public int LandingBuffers => 0;

    public long NextDeadlineNs => long.MaxValue;

    public bool NeedsTimers => false;

    /// <summary>A page that is here is used.</summary>
    public void Use(long page)
    {
        if (_guesses.Remove(page))
            UsedGuesses++;
    }

    public bool TryRead(in SegmentHandle segment, long page, int count, ulong cookie)
    {
        if (Outstanding + count > Capacity)
            return false;
        Fetched += count;
        for (long each = page; each < page + count; each++)
        {
            // Those that came before and left without being used count as well.
            _guesses.Remove(each);
            _answers.Enqueue(
                new PageCompletion
                {
                    Cookie = cookie,
                    Page = each,
                    Operation = PageOperation.Read,
                    Status = PageStatus.Ok,
                    Image = image,
                }
            );
            if (each == Asked)
                continue;
            _guesses.Add(each);
            Guesses++;
        }

        return true;
    }

    public bool TryWrite(in SegmentHandle segment, long page, byte* image, ulong cookie) =>
        throw new NotSupportedException("Nobody stores anything.");

    public bool TryTrim(in SegmentHandle segment, long page, int count, ulong cookie) =>
        throw new NotSupportedException("Nobody discards anything.");

    public void Submit() { }

    public int Poll(long nowNs, Span<PageCompletion> completions)
    {
        int count = 0;
        while (count < completions.Length && _answers.TryDequeue(out PageCompletion answer))
            completions[count++] = answer;
        return count;
    }

    public void Lend(byte* buffer) => throw new NotSupportedException("Pages come out of memory.");

    public int WaitDescriptors(Span<int> descriptors) => 0;

    public bool PrepareWait() => false;

    public void FinishWait() { }
}
