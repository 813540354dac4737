using Rum.Pager.Common;
using Rum.Pager.Session;

namespace Rum.Unit.Pager;

public sealed class RelaySettingTests
{
    [Fact]
    public void Relays_are_on_unless_they_are_turned_off()
    {
        Assert.True(Read(null).Relay);
        Assert.True(Read("on").Relay);
        Assert.False(Read("off").Relay);
        CallException wrong = Assert.Throws<CallException>(() => Read("maybe"));
        Assert.Contains("RUM_RELAY is 'maybe'; expected on, off", wrong.Message);
    }

    [Theory]
    [InlineData(0, 0, null)]
    [InlineData(2, 2, null)]
    [InlineData(0, 1, "1 silo is unreachable from this process")]
    [InlineData(1, 2, "2 silos are unreachable from this process")]
    [InlineData(2, 0, "all silos are directly reachable again")]
    public void What_changes_is_said_once(long before, long now, string? news)
    {
        string? said = SiloConnection.RelayNews(before, now);
        if (news is null)
            Assert.Null(said);
        else
            Assert.Contains(news, said);
    }

    private static ClientSettings Read(string? relay) =>
        ClientSettings.Read(name => name == "RUM_RELAY" ? relay : null);
}
