using Rum.Core.Cache;

namespace Rum.Pager.Paging;

/// <summary>Settings of a <see cref="PagerCore"/>.</summary>
internal sealed record CoreOptions
{
    internal required PageHash Hash { get; init; }

    internal required Func<long> ClockNs { get; init; }

    /// <summary>Pages that can be on their way out.</summary>
    internal required int Writes { get; init; }

    /// <summary>Those of them that one silo may have, so that it does not block the others when it stalls.</summary>
    internal required int WritesPerSilo { get; init; }

    /// <summary>How many pages the prefetcher remembers a successor for; a power of two.</summary>
    internal required int Successors { get; init; }

    /// <summary>The most pages of <see cref="ProbeImages"/>.</summary>
    internal int Probes { get; init; }

    internal required Func<EvictorParts, BatchEvictor> NewEvictor { get; init; }

    /// <inheritdoc cref="PagerEngineOptions.WindowPages"/>
    internal int WindowPages { get; init; } = PageBlock.Pages;

    /// <inheritdoc cref="PagerEngineOptions.Neighbours"/>
    internal bool Neighbors { get; init; } = true;

    /// <inheritdoc cref="PagerEngineOptions.GoneTimeoutNs"/>
    internal long GoneTimeoutNs { get; init; }

    internal PageTraceWriter? Trace { get; init; }
}
