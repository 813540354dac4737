using System.Net;
using Rum.Silo.Council;

namespace Rum.Cluster.Tests.Http;

[Trait("processes", "new")]
public sealed class StuckCouncilTests
{
    [Fact]
    public void A_turn_that_does_not_end_or_does_not_begin_is_a_stall_and_idleness_is_none()
    {
        long now = 100;
        var turns = new VoterMailbox(() => now);
        Assert.True(turns.TryAcquire());
        now += 7;
        Assert.Equal(7, turns.StalledNs);

        turns.Release(long.MaxValue, failed: false);
        now += 1000;
        Assert.Equal(0, turns.StalledNs);

        Assert.True(turns.TryPost(default, mayAcquire: false, out _));
        now += 9;
        Assert.Equal(9, turns.StalledNs);

        Assert.True(turns.TryAcquire());
        turns.Release(now + 50, failed: false);
        now += 53;
        Assert.Equal(3, turns.StalledNs);
    }

    [Fact]
    public async Task A_silo_is_not_ready_while_the_councils_thread_is_stuck()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "stopping a thread of another process needs root");
        using var directory = new TemporaryDirectory();
        string hang = NativeProgram.CompileOwn("hang", directory);
        using var cluster = new TestCluster(1);
        await cluster.StartAllAsync();
        using (NativeProgram tracer = NativeProgram.Start(hang, [], $"{cluster.Silo(0).Id}", "rum-council", "only"))
        {
            await tracer.SaysAsync("1 threads hang");
            using RumProcess asks = RumProcess.Start("status", "--machines", cluster.Machines);
            await Eventually.Async(
                async () =>
                    await cluster.GetAsync(0, "/health/ready") is (HttpStatusCode.ServiceUnavailable, var why)
                    && why.Contains("council's thread has been stuck"),
                "readiness fails"
            );
            Assert.Equal(HttpStatusCode.OK, (await cluster.GetAsync(0, "/health/live")).Status);
            Assert.Equal(0, await tracer.EndAsync());
        }
        await cluster.ReadyAsync(0);
    }
}
