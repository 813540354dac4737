namespace Rum.Tests;

public sealed class ConnectionBoundTests(ServerFixture fixture) : IClassFixture<ServerFixture>
{
    [Fact]
    public void The_server_answers_beside_more_idle_connections_than_it_has_descriptors()
    {
        RawRequest list = new RawRequest("GET", "/").Signed();
        Assert.Equal(200, list.Ask(fixture.Server.Port).Status);
        IdleConnections.LimitFiles(fixture.Server.Id, more: 250);
        using var idle = new IdleConnections(fixture.Server.Port, 500);
        Assert.Equal(200, list.Ask(fixture.Server.Port).Status);
        Assert.InRange(idle.Open, 1, 250);
    }
}
