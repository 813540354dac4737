using Rum.Core;
using Rum.FastPath.Server;

namespace Rum.Unit.FastPath;

/// <summary>The parts of a page server that need no frames.</summary>
public sealed unsafe class ServerPartsTests
{
    [Fact]
    public void A_mailbox_is_bounded_and_carries_out_what_it_took_when_it_closes()
    {
        using var mailbox = new ServerMailbox(queueMax: 2);
        List<int> done = [];
        mailbox.Post(() => done.Add(1));
        mailbox.Post(() => done.Add(2));
        Assert.Throws<InvalidOperationException>(() => mailbox.Post(() => done.Add(3)));
        mailbox.Close();
        Assert.Equal([1, 2], done);
        Assert.Throws<ObjectDisposedException>(() => mailbox.Post(() => done.Add(4)));
    }

    [Fact]
    public void A_drop_ends_when_its_memory_is_free()
    {
        using var pool = new PagePool(new PagePoolOptions { CapacityBytes = 1 << 20 });
        var segment = new SegmentId(1);
        byte* image = stackalloc byte[Layout.PageSize];
        pool.Fence(segment, token: 1, sparse: false, out _);
        pool.Write(segment, 0, new PageVersion(1, 1), image, out _);
        pool.DropSegment(segment);

        var drops = new PendingDrops(pool);
        var done = new TaskCompletionSource();
        drops.Add(done.SetResult, nowNs: 0);
        drops.Complete();
        Assert.False(done.Task.IsCompleted);
        pool.DoChores();
        drops.Complete();
        Assert.True(done.Task.IsCompleted);
    }
}
