using Rum.Core;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

/// <summary>How pages come, by answers that the test gives.</summary>
public sealed class FetchTests : IDisposable
{
    private readonly ScriptedPager _pager = new();

    private int Waiting => _pager.Engine.Statistics(0).FaultsWaiting;

    [Fact]
    public void A_touched_page_is_asked_for_and_mapped_as_it_came()
    {
        _pager.Touch(5);
        Assert.Equal((false, 1), (_pager.IsMapped(5), Waiting));
        _pager.Answer(read: 0, 5);
        Assert.Equal((5, 0), (_pager.FirstOf(5), Waiting));
    }

    [Fact]
    public void A_scattered_fault_is_asked_for_first_and_does_not_wait_for_its_many_neighbors()
    {
        using var pager = new ScriptedPager(prefetches: true);
        List<(long Page, int Count, ulong Cookie)> reads = pager.Channel.Reads;
        // Each fault in the block doubles the pages that come with the next.
        int[] neighbors = [];
        foreach (int page in (int[])[1, 13, 29, 45, 58])
        {
            int first = reads.Count;
            pager.Touch(page);
            (int Read, int Page)[] asked =
            [
                .. from read in Enumerable.Range(first, reads.Count - first)
                from one in Enumerable.Range((int)reads[read].Page, reads[read].Count)
                select (read, one),
            ];
            if (asked.Length > 4)
            {
                neighbors = [.. asked[1..].Select(static it => it.Page)];
                Assert.Equal((page, 1), (reads[first].Page, reads[first].Count));
                pager.Answer(first, page);
                Assert.Equal(page, pager.FirstOf(page));
                Assert.DoesNotContain(neighbors, it => pager.IsMapped(it));
                asked = asked[1..];
            }
            Array.ForEach(asked, it => pager.Answer(it.Read, it.Page));
        }
        Assert.NotEmpty(neighbors);
        Assert.All(neighbors, it => Assert.Equal(it, pager.FirstOf(it)));
    }

    [Fact]
    public void A_fetch_waits_for_room_in_the_channel()
    {
        _pager.Channel.IsFull = true;
        _pager.Touch(5);
        _pager.Channel.IsFull = false;
        _pager.Run();
        Assert.Equal(5, Assert.Single(_pager.Channel.Reads).Page);
    }

    [Fact]
    public void A_refused_read_is_repeated_after_a_pause()
    {
        _pager.Touch(5);
        _pager.Answer(read: 0, 5, PageStatus.SessionExpired);
        Assert.Single(_pager.Channel.Reads);
        _pager.Run(Refusals.RetryDelayNs(PageStatus.SessionExpired));
        _pager.Answer(read: 1, 5);
        Assert.Equal(5, _pager.FirstOf(5));
    }

    [Fact]
    public void A_page_of_a_lost_shard_is_given_up_at_once()
    {
        _pager.Touch(5);
        _pager.Answer(read: 0, 5, PageStatus.Lost);
        Assert.Equal(PageStatus.Lost, Assert.Single(_pager.GivenUp).Status);
        Assert.Equal([_pager.AddressOf(5)], _pager.Memory.Poisoned);
        _pager.Engine.CheckIdle();
    }

    [Fact]
    public void A_silent_silo_is_reported_then_given_up_and_its_late_answer_is_dropped()
    {
        _pager.Touch(5);
        _pager.Run(PagerAlarm.ReportEveryNs);
        Assert.Equal((PageStatus.TimedOut, 0), (Assert.Single(_pager.Waiting).Status, _pager.GivenUp.Count));
        _pager.Run(ScriptedPager.FaultTimeoutNs);
        Assert.Equal([_pager.Channel.Reads[0].Cookie], _pager.Channel.Cancelled);
        _pager.Touch(5);
        _pager.Answer(read: 0, 5);
        Assert.False(_pager.IsMapped(5));
        _pager.Answer(read: 1, 5);
        Assert.True(_pager.IsMapped(5));
    }

    [Theory, InlineData(PageStatus.Ok), InlineData(PageStatus.Zero)]
    internal void After_writes_were_given_up_no_replica_is_believed(PageStatus status)
    {
        _pager.Touch(5);
        _pager.Engine.Regions.Open[0].Gone = true;
        _pager.Answer(read: 0, 5, status);
        Assert.False(_pager.IsMapped(5));
    }

    [Fact]
    public void Nobody_waits_long_for_the_rest_of_a_fetch()
    {
        _pager.Call(PagerCommandKind.Prefetch, 8, 2);
        _pager.Touch(8);
        _pager.Answer(read: 0, 8);
        Assert.False(_pager.IsMapped(8));
        _pager.Run(2_500_000);
        Assert.True(_pager.IsMapped(8));
        _pager.Run(ScriptedPager.FaultTimeoutNs);
        _pager.Touch(9);
        _pager.Run(ScriptedPager.FaultTimeoutNs);
        Assert.Equal([_pager.Channel.Reads[0].Cookie], _pager.Channel.Cancelled);
    }

    [Fact]
    public void A_refused_page_is_asked_for_again_only_if_a_thread_waits()
    {
        _pager.Call(PagerCommandKind.Prefetch, 8, 2);
        _pager.Touch(9);
        _pager.Answer(read: 0, 8, PageStatus.NotReady);
        _pager.Answer(read: 0, 9, PageStatus.NotReady);
        _pager.Run(Refusals.RetryDelayNs(PageStatus.NotReady));
        Assert.Equal([(8, 2), (9, 1)], _pager.Channel.Reads.Select(static read => (read.Page, read.Count)));
    }

    [Fact]
    public void What_was_asked_for_before_a_drop_is_not_mapped_after_it()
    {
        _pager.Call(PagerCommandKind.Prefetch, 8);
        _pager.Call(PagerCommandKind.FlushAndDrop, 8);
        _pager.Touch(8);
        _pager.Answer(read: 0, 8);
        Assert.False(_pager.IsMapped(8));
        _pager.Answer(read: 1, 8);
        Assert.True(_pager.IsMapped(8));
    }

    [Fact]
    public void The_frame_of_a_closed_region_is_free_only_when_nothing_can_land_in_it()
    {
        _pager.Touch(5);
        _pager.Call(PagerCommandKind.Unmap, 0);
        Assert.Equal(0, Waiting);
        Assert.NotNull(Record.Exception(_pager.Engine.CheckIdle));
        _pager.Answer(read: 0, 5);
        Assert.False(_pager.IsMapped(5));
        _pager.Engine.CheckIdle();
    }

    public void Dispose() => _pager.Dispose();
}
