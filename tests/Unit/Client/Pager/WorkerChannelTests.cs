using Rum.Core;
using Rum.FastPath.Client;
using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

/// <summary>Which client gets which request, where their order matters.</summary>
public sealed unsafe class WorkerChannelTests
{
    private static readonly SegmentHandle Segment = new(new SegmentId(1), 1, new ShardId(0), SegmentFlags.None);

    private readonly RecordingChannel _own = new(),
        _theirs = new();
    private readonly Worker _worker;
    private readonly WorkerChannel _channel;

    public WorkerChannelTests()
    {
        var pool = new WorkerPool { Wanted = 1 };
        pool.Add(_worker = new(_theirs, static () => { }));
        _channel = new(_own, pool);
    }

    [Fact]
    public void A_clone_waits_for_the_writes_of_workers_and_later_ones_follow_it_on_its_own_client()
    {
        Write(page: 1);
        Assert.False(TryClone());
        Write(page: 2);
        Complete();
        Assert.True(TryClone());
        Write(page: 3);
        Complete();
        Write(page: 4);
        Complete();
        Assert.Equal(["write 2", "clone", "write 3"], _own.Requests);
        Assert.Equal(["write 1", "write 4"], _theirs.Requests);
    }

    [Fact]
    public void A_write_is_outstanding_until_the_pager_has_taken_its_completion()
    {
        Write(page: 1);
        _worker.Step(0, out _);
        Assert.Equal(1, _channel.Outstanding);
        Complete();
        Assert.Equal(0, _channel.Outstanding);
    }

    [Fact]
    public void Every_client_settles_a_segment()
    {
        _channel.Settle(Segment);
        Assert.Equal(["settle", "settle"], _own.Requests.Concat(_theirs.Requests));
    }

    [Theory]
    [InlineData(true, 8)]
    [InlineData(false, 2)]
    public void Blocks_that_are_submitted_together_wake_few_workers_and_others_go_by_turns(bool singly, int wakes)
    {
        List<int> woken = [];
        var pool = new WorkerPool { Wanted = 4 };
        foreach (int index in Enumerable.Range(0, 4))
            pool.Add(new(new RecordingChannel(), () => woken.Add(index)));
        for (int block = 0; block < 8; block++)
        {
            Assert.True(pool.TryBegin(new Transfer(PageOperation.Read, Segment, block * 64, 64, 0, 0)));
            Assert.True(pool.TryBegin(new EmptyTask()));
            if (singly)
                pool.Submit();
        }
        pool.Submit();
        Assert.Equal(Enumerable.Range(0, wakes).Select(static it => it % 4), woken);
    }

    private void Write(long page) => Assert.True(_channel.TryWrite(Segment, page, null, (ulong)page));

    private bool TryClone() => _channel.TryClone(Segment, new SegmentId(2), 0, 8, 0);

    private void Complete()
    {
        _worker.Step(0, out _);
        _channel.Poll(0, new PageCompletion[8]);
    }

    private sealed class EmptyTask : WorkerTask
    {
        private protected override bool TryFinish() => true;
    }

    private sealed class RecordingChannel : IPageChannel
    {
        private readonly List<PageCompletion> _pending = [];

        public List<string> Requests { get; } = [];

        public int Capacity => 8;

        public int Outstanding => _pending.Count;

        public int LandingBuffers => 0;

        public long NextDeadlineNs => 0;

        public bool NeedsTimers => false;

        public bool TryRead(in SegmentHandle segment, long page, int count, ulong cookie) => false;

        public bool TryWrite(in SegmentHandle segment, long page, byte* image, ulong cookie) =>
            Take($"write {page}", PageOperation.Write, cookie);

        public bool TryTrim(in SegmentHandle segment, long page, int count, ulong cookie) => false;

        public bool TryClone(in SegmentHandle segment, SegmentId source, long page, int count, ulong cookie) =>
            Take("clone", PageOperation.Trim, cookie);

        public void Settle(in SegmentHandle segment) => Requests.Add("settle");

        public int Poll(long nowNs, Span<PageCompletion> completions)
        {
            int count = _pending.Count;
            _pending.CopyTo(completions);
            _pending.Clear();
            return count;
        }

        public void Submit() { }

        public void Lend(byte* buffer) { }

        public int WaitDescriptors(Span<int> descriptors) => 0;

        public bool PrepareWait() => true;

        public void FinishWait() { }

        private bool Take(string request, PageOperation operation, ulong cookie)
        {
            Requests.Add(request);
            _pending.Add(new() { Operation = operation, Cookie = cookie });
            return true;
        }
    }
}
