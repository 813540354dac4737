using Rum.Core;
using Rum.FastPath.Client;

namespace Rum.Pager.Paging;

/// <summary>Begins write-backs and sends them.</summary>
internal sealed unsafe class WriteBackSender(
    WriteBackTable writes,
    IPageChannel channel,
    IPageMapper mapper,
    CacheMemory cache,
    ulong zeroHash
)
{
    /// <summary>The bit that tells write-backs from fetches, where the channel names them.</summary>
    internal const ulong Cookie = 1UL << 63;

    /// <inheritdoc cref="WriteBackTable.Queued"/>
    internal int Queued => writes.Queued;

    internal bool IsIdle => writes.IsIdle;

    /// <summary>
    /// Begins a write-back of the image in a slot, which stays as it is until the silo has it. There must be one left.
    /// </summary>
    internal int Begin(Region region, long page, int slot, ulong hash, PagerCommand? command) =>
        writes.Take(
            new WriteBack
            {
                Region = region,
                Page = page,
                Slot = slot,
                Hash = hash,
                Command = command,
                Flush = command is not null,
                Next = -1,
                Zero =
                    hash == zeroHash
                    && !new ReadOnlySpan<byte>(cache.AddressOf(slot), Layout.PageSize).ContainsAnyExcept((byte)0),
                Silo = channel.SiloOf(region.Segment, page),
            }
        );

    /// <summary>How many pages may be written back now to the silo of this one.</summary>
    internal int LeftFor(Region region, long page) => writes.LeftFor(channel.SiloOf(region.Segment, page));

    /// <summary>Sends it now, or as soon as the channel has room.</summary>
    internal void Send(int write)
    {
        if (writes.Queued > 0 || !TrySend(write))
            writes.Enqueue(write);
    }

    private bool TrySend(int write)
    {
        ref WriteBack w = ref writes[write];
        return channel.TryWrite(
            w.Region!.Segment,
            w.Page,
            w.Zero ? null : cache.AddressOf(w.Slot),
            Cookie | (uint)write
        );
    }

    /// <summary>
    /// Sends what waits, as far as it is due and the channel has room. Returns whether anything went.
    /// </summary>
    internal bool SendQueued()
    {
        bool any = false;
        for (int n = writes.Queued; n > 0; n--)
        {
            int write = writes.InQueue(0);
            bool later = writes[write].RetryNs > 0 && writes[write].RetryNs > mapper.NowNs;
            if (!later && !TrySend(write))
                break;
            writes.Dequeue();
            if (later)
                writes.Enqueue(write);
            else
                any = true;
        }

        return any;
    }
}
