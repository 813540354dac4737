using Rum.Core;
using Rum.FastPath.Server;
using Rum.Tests.Simulated;

namespace Rum.Unit.FastPath;

/// <summary>Learning beside clients: they wait for few of its pages, and it ends whatever they do.</summary>
public sealed class LearningTests
{
    // Who asks so seldom comes when the silo takes itself for alone.
    private const long SeldomNs = BackgroundTurns.NearNs * 11 / 10;
    private const long PatienceNs = 10_000_000_000;

    [Fact]
    public void Clients_that_want_all_that_a_silo_can_give_wait_for_a_small_piece_and_learning_ends()
    {
        using var world = new LearningWorld(clients: 3);
        long took = world.Learn(PatienceNs);
        // A piece after each burst, which is longer than an interval.
        Assert.InRange(
            took,
            0,
            LearningWorld.Pages / BackgroundTurns.PagesBeside * 2 * LearningWorld.Outstanding * LearningWorld.FrameNs
        );
        Assert.InRange(world.Watch.LongestWait, 1, BackgroundTurns.PagesBeside);
        Assert.True(
            world.Read > 4 * LearningWorld.Pages,
            $"clients read {world.Read} pages beside {LearningWorld.Pages}: the silo wasn't theirs"
        );
    }

    [Fact]
    public void Who_comes_while_a_silo_copies_at_its_full_rate_waits_for_one_piece()
    {
        using var world = new LearningWorld(clients: 1, SeldomNs);
        world.Learn(PatienceNs);
        Assert.InRange(world.Watch.LongestWait, BackgroundTurns.PagesBeside + 1, BackgroundTurns.PagesAlone);
    }

    [Fact]
    public void Alone_the_learner_gets_more_than_half_of_what_the_lead_can_send()
    {
        using var world = new LearningWorld(clients: 0);
        Assert.InRange(world.Learn(PatienceNs), 0, LearningWorld.Pages * 2 * LearningWorld.FrameNs);
    }

    [Fact]
    public void A_slow_link_with_a_long_queue_carries_few_pages_twice()
    {
        using var world = new LearningWorld(clients: 0);
        var queue = new SimulatedQueue(100_000_000, 16 << 20);
        world.SetQueue(queue);
        world.Learn(PatienceNs);
        Assert.InRange(queue.Passed, LearningWorld.Pages, LearningWorld.Pages * 11 / 10);
    }

    [Fact]
    public void A_lead_that_answers_copies_like_clients_is_caught()
    {
        using var world = new LearningWorld(clients: 1, SeldomNs, ReplicaDefect.CopiesTakeNoTurns);
        world.Learn(PatienceNs);
        Assert.True(
            world.Watch.LongestWait > BackgroundTurns.PagesAlone,
            $"{world.Watch.LongestWait} pages at most: the watch is blind"
        );
    }
}
