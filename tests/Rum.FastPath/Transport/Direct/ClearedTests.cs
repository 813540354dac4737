using Microsoft.Win32.SafeHandles;
using Rum.Core;

namespace Rum.Transport.Tests.Direct;

/// <summary>Who may map a silo's memory finds nothing there that a tenant has given up.</summary>
public sealed class ClearedTests
{
    private static readonly KeyOwner Web = KeyOwner.OfTenant("web"u8);

    [Fact]
    public void Pages_that_a_tenant_gave_up_are_cleared()
    {
        using var pool = new DirectPool();
        ulong its = Web.Mark(5);
        for (long page = 0; page < 40; page++)
            Assert.Equal(PageStatus.Ok, pool.Write(its, page, 1, 0xA7));
        // An image that was replaced is as much its own as the last one.
        for (long page = 0; page < 40; page++)
            Assert.Equal(PageStatus.Ok, pool.Write(its, page, 2, 0xB9));
        Assert.Equal((0, 40), (Pages(pool, 0xA7), Pages(pool, 0xB9)));
        pool.Pool.DropSegment(new SegmentId(its));
        pool.Settle();
        Assert.Equal((0, 0), (Pages(pool, 0xA7), Pages(pool, 0xB9)));
    }

    /// <summary>So that the test above shows something.</summary>
    [Fact]
    public void Pages_of_nobody_stay_until_they_are_overwritten()
    {
        using var pool = new DirectPool();
        for (long page = 0; page < 40; page++)
            Assert.Equal(PageStatus.Ok, pool.Write(5, page, 1, 0xA7));
        pool.Pool.DropSegment(new SegmentId(5));
        pool.Settle();
        Assert.Equal(40, Pages(pool, 0xA7));
    }

    /// <summary>Whole pages of a byte in the memory that clients are given.</summary>
    private static int Pages(DirectPool pool, byte of)
    {
        using var window = new SafeFileHandle(pool.Pool.Window!.ReadOnlyDescriptor, ownsHandle: false);
        byte[] page = new byte[Layout.PageSize];
        int found = 0;
        for (long at = 0; RandomAccess.Read(window, page, at) == page.Length; at += page.Length)
            if (page.AsSpan().IndexOfAnyExcept(of) < 0)
                found++;
        return found;
    }
}
