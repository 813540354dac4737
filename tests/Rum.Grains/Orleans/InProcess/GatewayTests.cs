using Microsoft.Extensions.Logging.Abstractions;
using Rum.Core;
using Rum.Core.Council;
using Rum.Grains.Carrying;
using Rum.Grains.Hosting;

namespace Rum.Grains.Tests.InProcess;

public sealed class GatewayTests
{
    [Fact]
    public async Task An_Orleans_host_that_ends_late_leaves_the_next_ones_door_open()
    {
        await using var gateway = new GrainGateway(NullLogger.Instance);
        using GrainLink old = new(null!, static () => [], TimeSpan.FromMinutes(1), NullLogger.Instance),
            next = new(null!, static () => [], TimeSpan.FromMinutes(1), NullLogger.Instance);
        gateway.Open(old);
        gateway.Open(next);
        gateway.Close(old);
        Assert.Equal("", gateway.Trouble);
        gateway.Close(next);
        Assert.NotEqual("", gateway.Trouble);
    }

    [Fact]
    public async Task Grain_calls_start_in_the_thread_pool_where_Orleans_recycles_their_state()
    {
        await using var gateway = new GrainGateway(NullLogger.Instance);
        gateway.Open(new GrainLink(null!, static () => [], TimeSpan.FromMinutes(1), NullLogger.Instance));
        // Its id names another session, so it is refused on the thread that would call the grain.
        var request = new CommandRequest(default, new Close(new SessionId(1), new SegmentId(1)));
        var inPool = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(() =>
            gateway.Carry(request, _ => inPool.SetResult(Thread.CurrentThread.IsThreadPoolThread))
        ).Start();
        Assert.True(await inPool.Task);
    }

    [Fact]
    public async Task A_call_that_a_silo_gave_up_is_made_again()
    {
        var answer = new GrainReply(0, "", 0, 0);
        int calls = 0;
        GrainReply reply = await new GrainRetry(TimeSpan.FromMinutes(1)).CallAsync(
            () => calls++ == 0 ? throw new OperationCanceledException() : Task.FromResult(answer),
            static reply => reply,
            TestContext.Current.CancellationToken
        );
        Assert.Equal(answer, reply);
    }
}
