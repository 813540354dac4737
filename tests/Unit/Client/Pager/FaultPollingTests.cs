using Rum.Pager.Paging;

namespace Rum.Unit.Tests.Pager;

public sealed class FaultPollingTests
{
    [Fact]
    public void Polls_in_vain_become_rare_and_one_that_pays_brings_them_back()
    {
        var polling = new FaultPolling();
        Assert.InRange(Polls(polling.Missed), 10, 25);
        Assert.InRange(Polls(polling.Caught), 8900, 10_000);

        int Polls(Action outcome)
        {
            int polls = 0;
            for (int wait = 0; wait < 10_000; wait++)
            {
                if (!polling.IsDue())
                    continue;
                polls++;
                outcome();
            }

            return polls;
        }
    }
}
