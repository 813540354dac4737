using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

/// <summary>How pages come, by answers that the test gives.</summary>
public sealed unsafe class FetcherTests : IDisposable
{
    private readonly PagingParts _parts = new();

    private Fetcher Fetcher => _parts.Fetcher;

    private long NowNs => _parts.Memory.NowNs;

    [Fact]
    public void A_touched_page_is_asked_for_and_mapped_as_it_came()
    {
        Touch(5);
        Assert.Equal((PageState.Loading, 1), (_parts.Region[5].State, _parts.Waiters.Count));
        Answer(read: 0, 5);
        Assert.Equal((5, 0), (_parts.FirstOf(5), _parts.Waiters.Count));
    }

    [Fact]
    public void A_fetch_waits_for_room_in_the_channel()
    {
        _parts.Channel.IsFull = true;
        Touch(5);
        Assert.False(Fetcher.IssueQueued());
        _parts.Channel.IsFull = false;
        Assert.True(Fetcher.IssueQueued());
        Assert.Equal((5, 0), (Assert.Single(_parts.Channel.Reads).Page, Fetcher.Queued));
    }

    [Fact]
    public void A_refused_read_is_repeated_after_a_pause()
    {
        Touch(5);
        Answer(read: 0, 5, PageStatus.SessionExpired);
        Assert.False(Fetcher.IssueQueued());
        _parts.Memory.NowNs += Refusals.RetryDelayNs(PageStatus.SessionExpired);
        Assert.True(Fetcher.IssueQueued());
        Answer(read: 1, 5);
        Assert.Equal(5, _parts.FirstOf(5));
    }

    [Fact]
    public void A_page_of_a_lost_shard_is_given_up_at_once()
    {
        Touch(5);
        Answer(read: 0, 5, PageStatus.Lost);
        Assert.Equal(PageStatus.Lost, Assert.Single(_parts.GivenUp).Status);
        Assert.Equal([_parts.Region.AddressOf(5)], _parts.Memory.Poisoned);
        Assert.Equal(PagingParts.CachePages, _parts.Cache.Room);
    }

    [Fact]
    public void A_silent_silo_is_reported_then_given_up_and_its_late_answer_is_dropped()
    {
        Touch(5);
        Fetcher.Check(_parts.Memory.NowNs += PagerAlarm.ReportEveryNs);
        Fetcher.Check(NowNs);
        Assert.Equal((PageStatus.TimedOut, 0), (Assert.Single(_parts.Waiting).Status, _parts.GivenUp.Count));
        Fetcher.Check(_parts.Memory.NowNs += PagingParts.FaultTimeoutNs);
        Assert.Equal([_parts.Channel.Reads[0].Cookie], _parts.Channel.Cancelled);

        Touch(5);
        Answer(read: 0, 5);
        Assert.False(_parts.IsMapped(5));
        Answer(read: 1, 5);
        Assert.True(_parts.IsMapped(5));
    }

    [Theory, InlineData(PageStatus.Ok), InlineData(PageStatus.Zero)]
    public void After_writes_were_given_up_no_replica_is_believed(PageStatus status)
    {
        Touch(5);
        _parts.Region.Gone = true;
        Answer(read: 0, 5, status);
        Assert.False(_parts.IsMapped(5));
    }

    [Fact]
    public void A_window_stays_unmapped_until_one_of_its_pages_is_touched()
    {
        int window = FetchAhead(8, 2);
        Answer(read: 0, 8);
        Answer(read: 0, 9);
        Assert.False(_parts.IsMapped(8) || _parts.IsMapped(9));
        Fetcher.Want(window, 9, touches: true, NowNs);
        Assert.Equal((8, 9, -1), (_parts.FirstOf(8), _parts.FirstOf(9), _parts.Ahead.Oldest));
    }

    [Fact]
    public void Nobody_waits_long_for_the_rest_of_a_window()
    {
        Fetcher.Want(FetchAhead(8, 2), 8, touches: true, NowNs);
        Answer(read: 0, 8);
        Assert.False(Fetcher.MapHeld(NowNs) || _parts.IsMapped(8));
        Assert.True(Fetcher.MapHeld(Fetcher.HeldUntilNs) && _parts.IsMapped(8));
    }

    [Fact]
    public void A_refused_page_of_a_window_is_asked_for_again_only_if_somebody_waits()
    {
        Fetcher.Want(FetchAhead(8, 2), 9, touches: true, NowNs);
        Answer(read: 0, 8, PageStatus.NotReady);
        Answer(read: 0, 9, PageStatus.NotReady);
        Assert.Equal([(8, 2), (9, 1)], _parts.Channel.Reads.Select(static read => (read.Page, read.Count)));
        Assert.True(_parts.Region.IsFetchable(8));
    }

    [Fact]
    public void What_was_fetched_ahead_gives_way_before_a_mapped_page_does()
    {
        _parts.Map(Enumerable.Range(100, PagingParts.CachePages - 1));
        FetchAhead(8, 1);
        Answer(read: 0, 8);
        Touch(5);
        Assert.True(_parts.Region.IsFetchable(8) && _parts.IsMapped(100));
        Touch(6);
        Assert.False(_parts.IsMapped(100));
    }

    [Fact]
    public void The_slot_of_a_closed_region_is_free_only_when_nothing_can_land_in_it()
    {
        Touch(5);
        _parts.Region.Closed = true;
        Fetcher.Retire(_parts.Region, _parts.Region[5].Index);
        Assert.Equal((0, PagingParts.CachePages - 1), (_parts.Waiters.Count, _parts.Cache.Room));
        Answer(read: 0, 5);
        Assert.Equal((false, PagingParts.CachePages), (_parts.IsMapped(5), _parts.Cache.Room));
    }

    public void Dispose() => _parts.Dispose();

    private void Touch(long page) =>
        Assert.True(Fetcher.StartDemand(_parts.Region, page, local: false, touches: true, NowNs));

    private int FetchAhead(long first, int count)
    {
        int fetch = Fetcher.StartRun(_parts.Region, first, count, keep: first);
        _parts.Fetches[fetch].Ahead = true;
        _parts.Ahead.Add(fetch);
        return fetch;
    }

    // A page's image begins with its number.
    private void Answer(int read, byte page, PageStatus status = PageStatus.Ok)
    {
        byte* image = stackalloc byte[Layout.PageSize];
        *image = page;
        var answer = new PageCompletion
        {
            Cookie = _parts.Channel.Reads[read].Cookie,
            Page = page,
            Status = status,
            Image = status == PageStatus.Ok ? image : null,
        };
        Fetcher.ReadEnded(ref answer, NowNs);
        Fetcher.MapChanged();
    }
}
