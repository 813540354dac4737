using Rum.Grains.Clustering;
using Rum.Silo.Council;

namespace Rum.Grains.Tests.Clustering;

public sealed class CouncilTableTests(CouncilTableTests.Council council)
    : MembershipTableConformance,
        IClassFixture<CouncilTableTests.Council>
{
    protected override IMembershipTable Connect() => new CouncilMembershipTable(council.Connect());

    /// <summary>A silo as a process, on the static plane, so that only the tests write its table.</summary>
    public sealed class Council : IAsyncLifetime
    {
        private readonly TestCluster _cluster = new(1, "--plane", "static");
        private readonly System.Collections.Concurrent.ConcurrentBag<RemoteCouncil> _connections = [];

        public async ValueTask InitializeAsync() => await _cluster.StartAllAsync();

        internal ICouncil Connect()
        {
            RemoteCouncil connection = _cluster.Council();
            _connections.Add(connection);
            return connection;
        }

        public ValueTask DisposeAsync()
        {
            foreach (RemoteCouncil connection in _connections)
                connection.Dispose();
            _cluster.Dispose();
            return default;
        }
    }
}
