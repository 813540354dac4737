using Rum.Core;

namespace Rum.Pager.Session;

/// <summary>Access to remote memory that ends in an error instead of a fault.</summary>
internal sealed class RemoteCopier(IResidentAccess resident, MappedSegments segments)
{
    // Pinned at once on behalf of one copy.
    private const long CopyChunk = 64 << 10;

    private static readonly TimeSpan BudgetPatience = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan BudgetPause = TimeSpan.FromMilliseconds(1);

    /// <summary>
    /// Copies out of remote memory (<paramref name="write"/>: into it), waiting for pages without touching them before
    /// they are there: so what goes wrong with a page is an error here, and a segment that goes away meanwhile is one
    /// too.
    /// </summary>
    public void Copy(nint remote, nint local, long length, bool write)
    {
        long done = 0;
        long giveUp = 0;
        bool single = false;
        while (done < length)
        {
            nint at = remote + (nint)done;
            long page = Layout.PageSize - (at & (Layout.PageSize - 1));
            long chunk = Math.Min(length - done, single ? page : CopyChunk - Layout.PageSize + page);
            RumError error = resident.TryCopy(at, local + (nint)done, chunk, write);
            if (error == RumError.Pending)
            {
                error = resident.Hold(at, chunk);
                if (error == RumError.PinBudgetExceeded)
                {
                    // The copies of other threads end by themselves, and pins leave a page free.
                    if (single && giveUp == 0)
                        giveUp = Environment.TickCount64 + (long)BudgetPatience.TotalMilliseconds;
                    if (!single || Environment.TickCount64 < giveUp)
                    {
                        if (single)
                            Thread.Sleep(BudgetPause);
                        single = true;
                        continue;
                    }
                }

                Failures.Check(error, $"{chunk} bytes at 0x{at:x} are unavailable");
                error = resident.TryCopy(at, local + (nint)done, chunk, write);
                resident.EndHold(at, chunk);
            }

            if (error == RumError.Pending)
                continue;
            if (error == RumError.BadPointer)
                segments.ThrowIfRevoked(at);
            Failures.Check(error, $"{chunk} bytes at 0x{at:x} cannot be {(write ? "written" : "read")}");
            done += chunk;
            single = false;
            giveUp = 0;
        }
    }
}
