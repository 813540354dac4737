using Rum.Core;

namespace Rum.KeyValue.Devices;

/// <summary>
/// Divides a write of an append-only log into parts that are sent one after the other. The pages of one part reach the
/// silos in any order, and a start believes all that lies before a commit record. So the page in which that record ends
/// follows those before it. At most one record is not stored yet. Any thread.
/// </summary>
internal sealed class CommitBarrier
{
    // The last byte of the newest record. Negative while that is being added: it ends beyond the absolute value.
    private long _last;

    /// <summary>Before a commit record is added to a log that ends here.</summary>
    public void Expect(long tail) => Volatile.Write(ref _last, -tail);

    /// <summary>After it was added.</summary>
    public void Place(long end) => Volatile.Write(ref _last, end - 1);

    /// <summary>Where the next part of a write of whole pages ends.</summary>
    public long PartEnd(long from, long until)
    {
        long last = Volatile.Read(ref _last),
            page = Math.Abs(last) & -Layout.PageSize;
        return from < page ? Math.Min(page, until)
            : last < 0 ? from + Layout.PageSize
            : until;
    }
}
