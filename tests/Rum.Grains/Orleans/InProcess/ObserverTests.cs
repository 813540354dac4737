using System.Collections.Concurrent;
using Rum.Core;
using Rum.Core.Council;
using Rum.Grains.Watching;

namespace Rum.Grains.Tests.InProcess;

public sealed class ObserverTests
{
    [Fact]
    [Trait("kind", "long")]
    public async Task A_segments_grain_takes_its_observers_along_when_its_silo_is_drained()
    {
        await using Grid grid = await Grid.StartAsync(2);
        SessionId session = await grid.OpenSessionAsync(600_000);
        SiloId drained = grid.Nodes.Single(static it => !it.Council.LeadsHere).Membership.Id;
        SiloId staying = grid.Nodes.Single(static it => it.Council.LeadsHere).Membership.Id;
        uint counter = 0;
        SegmentResult made;
        ISegmentGrain grain;
        do
        {
            made = await grid.AllocateAsync(session, 0, ++counter, counter);
            grain = grid.Client.GetGrain<ISegmentGrain>(GrainKeys.OfSegment(new SegmentKey(made.Key), default));
        } while ((await grain.DescribeAsync()).Activation != drained.Value);

        // It never renews, so only the grain's own state can keep it.
        var observer = new Observer();
        IGrainFactory silo = (IGrainFactory)grid.Orleans.Silos[0].ServiceProvider.GetService(typeof(IGrainFactory))!;
        SegmentNotice? known = await grain
            .AsReference<IWatchedSegment>()
            .SubscribeAsync(silo.CreateObjectReference<ISegmentObserver>(observer), 0, made.Decree);
        Assert.Equal((made.Segment.Value, 4096), (known!.Version, known.Size));

        await grid.Council.AskAsync(new CommandRequest(default, new Drain(drained, On: true)), default);
        await Eventually.Async(
            async () => (await grain.DescribeAsync()).Activation == staying.Value,
            "the grain moves"
        );
        await grid.Calls.DecideAsync(new(session, 0, ++counter), new Resize(session, made.Segment, 8192), default);
        await Eventually.Async(() => observer.Sizes.Contains(8192), "the resize is announced");

        // As a command does that bypasses the grains.
        await grid.Council.AskAsync(
            new CommandRequest(new(session, 0, ++counter), new Free(session, made.Segment, 0)),
            default
        );
        await Eventually.Async(() => observer.Sizes.Contains(0), "the deletion is announced");
        await grid.AllocateAsync(session, 0, ++counter, made.Key, size: 16384);
        await Eventually.Async(() => observer.Sizes.Contains(16384), "the new version is announced");
    }

    private sealed class Observer : ISegmentObserver
    {
        public ConcurrentQueue<long> Sizes { get; } = new();

        public Task ChangedAsync(SegmentNotice notice)
        {
            Sizes.Enqueue(notice.Size);
            return Task.CompletedTask;
        }
    }
}
