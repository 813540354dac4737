using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>What follows from the answers of silos that bring or take no page.</summary>
internal static class Refusals
{
    /// <summary>
    /// What a call hears whose write is refused for a reason that only an operator can mend; None for one that passes
    /// by itself.
    /// </summary>
    internal static RumError Hopeless(PageStatus status) =>
        status switch
        {
            PageStatus.OutOfMemory => RumError.OutOfMemory,
            PageStatus.Lost => RumError.ShardLost,
            _ => RumError.None,
        };

    /// <summary>How long to wait before asking again.</summary>
    internal static long RetryDelayNs(PageStatus status) =>
        status is PageStatus.Lost or PageStatus.OutOfMemory or PageStatus.SessionExpired ? 200_000_000 : 5_000_000;

    /// <summary>
    /// Nobody will give the page again: the segment was freed, or has another writer. A session that is over is told
    /// so, and then its pages go.
    /// </summary>
    internal static bool IsGone(PageStatus status) => status is PageStatus.Gone or PageStatus.Fenced;

    /// <summary>Why a page is waited for, by the last answer.</summary>
    internal static PageStatus StatusOf(PageStatus last) => last == PageStatus.Ok ? PageStatus.TimedOut : last;
}
