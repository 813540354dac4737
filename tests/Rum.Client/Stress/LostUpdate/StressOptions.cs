using Rum.Pager;
using Rum.Pager.Paging;

namespace Rum.LostUpdate;

/// <summary>Settings of the stress.</summary>
internal sealed record StressOptions
{
    /// <summary>How long.</summary>
    public double Seconds { get; init; } = 30;

    /// <summary>
    /// It goes on until more pages than this were evicted, written back and, with <see cref="Lends"/>, received, for a
    /// minute more at most: on a busy machine little happens in a second.
    /// </summary>
    public long PagesMin { get; init; }

    /// <summary>The seed of every random choice (the schedule of the threads is the machine's).</summary>
    public int Seed { get; init; } = 1;

    /// <summary>Move or copy.</summary>
    public PagerMode Mode { get; init; }

    /// <summary>The defect to plant; the stress must then end with a violation.</summary>
    public PagerDefect Defect { get; init; }

    /// <summary>The longest time that a request takes.</summary>
    public long DelayUs { get; init; } = 60;

    /// <summary>Buffers that the channel wants lent to receive into, as UDP does; 0: none.</summary>
    public int Lends { get; init; }

    /// <summary>The pager's engines. They start one after the other while the stress runs.</summary>
    public int Engines { get; init; } = 1;

    /// <summary>All engines start before the memory is mapped, so that no fault is forwarded.</summary>
    public bool EnginesFirst { get; init; }

    /// <summary>The workers of the first engine.</summary>
    public int Workers { get; init; }

    /// <summary>Says what is going on.</summary>
    public bool Verbose { get; init; }
}
