using Rum.Core;
using Rum.Pager.Jobs;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

public sealed unsafe class ProbeImagesTests : IDisposable
{
    private const int Capacity = 8;

    private readonly PageHash _hash = new(1);
    private readonly JobRoom _room = new(new());
    private readonly ProbeImages _images;

    public ProbeImagesTests()
    {
        _room.Set(local: 0, free: 1 << 20);
        _images = new(Capacity, _hash, _room);
    }

    [Fact]
    public void A_page_is_found_once_and_only_by_its_hash()
    {
        ulong hash = Add(1);
        Assert.False(Takes(hash + 1, 1));
        Assert.False(Takes(0, 1));
        Assert.True(Takes(hash, 1));
        Assert.False(Takes(hash, 1));
    }

    [Fact]
    public void A_place_that_was_freed_is_used_before_another_page_gives_way()
    {
        ulong[] hashes = [.. Enumerable.Range(0, Capacity).Select(Add)];
        Assert.True(Takes(hashes[5], 5));
        hashes[5] = Add(5);
        Assert.All(hashes, (hash, seed) => Assert.True(Takes(hash, seed)));
    }

    [Theory]
    [InlineData(1 << 20, Capacity)]
    [InlineData(1024, 4)]
    [InlineData(100, 0)]
    public void The_latest_pages_stay_as_far_as_the_cache_can_spare_room(int cachePages, int kept)
    {
        _room.Set(local: 0, free: cachePages);
        ulong[] hashes = [.. Enumerable.Range(0, 50).Select(Add)];
        Assert.Equal(Enumerable.Range(50 - kept, kept), Enumerable.Range(0, 50).Where(it => Takes(hashes[it], it)));
    }

    public void Dispose()
    {
        _images.Dispose();
        _room.Dispose();
    }

    private static byte[] Page(int seed)
    {
        byte[] page = new byte[Layout.PageSize];
        new Random(seed).NextBytes(page);
        return page;
    }

    private ulong Add(int seed)
    {
        fixed (byte* page = Page(seed))
        {
            _images.Add(page);
            return _hash.Of(page);
        }
    }

    private bool Takes(ulong hash, int seed)
    {
        byte* image = _images.Take(hash);
        if (image != null)
            Assert.Equal(Page(seed), new ReadOnlySpan<byte>(image, Layout.PageSize).ToArray());
        return image != null;
    }
}
