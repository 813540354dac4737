using Rum.Core;
using Rum.Pager.Linux;
using Rum.Pager.Paging;

namespace Rum.Stress.Tests;

/// <summary>Who helps the pager where that itself faults.</summary>
public sealed unsafe class SelfFaultHandlerTests
{
    private const int Page = Layout.PageSize,
        Slots = 64;
    private const ulong Stored = 7;

    /// <summary>
    /// Zeros are for the page that is looked at. Any other may be on its way out: its bytes come, and must find its
    /// place empty.
    /// </summary>
    [Fact]
    public void Only_the_page_that_is_looked_at_is_filled_with_zeros()
    {
        Needs.Userfaultfd();
        Assert.True(EngineContext.Open(new(), out EngineContext? context, out string why) == RumError.None, why);
        Userfaultfd uffd = context!.Descriptors[0];
        using (context)
        using (LinuxPageMapper mapper = new(context, 0, Slots))
        {
            Assert.Equal(RumError.None, mapper.OpenRegion(Slots * Page, Slots * Page, false, out nint looked));
            nint other = looked + Page;
            ulong fromLooked = Stored,
                fromOther = 0;
            using (SelfFaultHandler handler = new(context.Descriptors, LaneSet.Single, null, mapper))
            {
                Thread pager = new(() =>
                {
                    handler.Begin(looked);
                    fromLooked = Native.Load(looked);
                    fromOther = Native.Load(other);
                    handler.End();
                });
                pager.Start();
                // So that it has time to do wrong: it looks each few milliseconds.
                Assert.False(pager.Join(100));
                byte* image = stackalloc byte[Page];
                new Span<byte>(image, Page).Clear();
                *(ulong*)image = Stored;
                Assert.Equal(Page, uffd.CopyPages(other, image, Page));
                Assert.True(pager.Join(PagerFixture.PatienceMs), "the page that is looked at isn't filled");
            }

            Assert.Equal((0UL, Stored), (fromLooked, fromOther));
            mapper.CloseRegion(looked, Slots * Page);
        }
    }
}
