namespace Rum.Pager.Paging;

/// <summary>
/// How long evicted pages have stayed away lately: the ticks of <see cref="RefaultHistory"/> that they spent away, for
/// each return. So those count, too, that never come back, up to <see cref="Horizon"/>.
/// </summary>
internal sealed class Absences
{
    internal const int Horizon = 4 * RefaultHistory.TicksPerCache;

    // What is older counts ever less.
    private const int MemoryTicks = RefaultHistory.TicksPerCache;

    // Returns that are added: a few pages can't show a long absence.
    private const int Doubt = 8;

    // Pages that are away, by the tick of their eviction.
    private readonly int[] _left = new int[Horizon];
    private long _away;
    private double _ticks;
    private double _returns;

    internal double Mean => _ticks / (_returns + Doubt);

    internal void Begin(long now)
    {
        _left[now % Horizon]++;
        _away++;
    }

    /// <summary>An absence of so many ticks ends. A page that was freed meanwhile may claim one that wasn't.</summary>
    internal void End(long now, int ticks)
    {
        ref int left = ref _left[(now + Horizon - (ticks % Horizon)) % Horizon];
        if (ticks >= Horizon || left == 0)
            return;
        left--;
        _away--;
        _returns++;
    }

    /// <summary>A tick begins.</summary>
    internal void Tick(long now)
    {
        _ticks += _away - (_ticks / MemoryTicks);
        _returns -= _returns / MemoryTicks;
        _away -= _left[now % Horizon];
        _left[now % Horizon] = 0;
    }
}
