using Rum.Pager.Jobs;

namespace Rum.Unit.Tests.Pager;

public sealed class ThreadNodesTests
{
    [Fact]
    public void Pages_ahead_of_a_thread_go_to_its_node_however_many_threads_there_are()
    {
        var nodes = new ThreadNodes(static thread => thread % 3);
        Assert.Equal(-1, nodes.NodeFor(0));
        for (int thread = 2; thread < 500; thread++)
        {
            nodes.Faulted(thread, thread * 10_000, 0);
            Assert.Equal(thread % 3, nodes.NodeFor(thread * 10_000 + 512));
        }
    }

    [Fact]
    public void A_thread_that_has_moved_is_followed_and_an_idle_one_is_forgotten()
    {
        int node = 0;
        var nodes = new ThreadNodes(_ => node);
        nodes.Faulted(1, 1_000, 0);
        nodes.Faulted(2, 9_000, 0);
        node = 1;
        nodes.Faulted(1, 1_000, 100_000_000);
        Assert.Equal((1, 0), (nodes.NodeFor(1_000), nodes.NodeFor(9_000)));
        nodes.Faulted(1, 1_000, 2_000_000_000);
        Assert.Equal(1, nodes.NodeFor(9_000));
    }
}
