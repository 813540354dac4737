using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Processes;

/// <summary>A silo that only sends, or only receives, is missed like one that has died.</summary>
public sealed class OneWayTests
{
    [Fact]
    [Trait("kind", "long")]
    [Trait("plane", "static")]
    public async Task A_deaf_or_mute_silo_is_missed_whatever_its_role()
    {
        if (
            !await OwnNetwork.EnterAsync(
                $"{typeof(OneWayTests).FullName}.{nameof(A_deaf_or_mute_silo_is_missed_whatever_its_role)}"
            )
        )
            return;
        using var cluster = new TestCluster(4) { Seats = true };
        await cluster.StartAllAsync();
        (string Role, bool Deaf)[] cases =
        [
            ("none", true),
            ("member", true),
            ("leader", true),
            ("member", false),
            ("leader", false),
        ];
        foreach ((string role, bool deaf) in cases.Take(Soak.Or(3, cases.Length)))
        {
            ClusterReport status = null!;
            await Eventually.Async(
                async () =>
                    (status = await cluster.StatusAsync()).Silos.All(static silo => silo.State == "up")
                    && status.Council.Count(static seat => seat.Role is "leader" or "member") == 3,
                "all silos are up, and three are voters"
            );
            int victim = Enumerable.Range(0, 4).First(silo => RoleOf(status, $"{cluster.Address(silo)}") == role);
            string name = $"{cluster.Address(victim)}";
            OwnNetwork.CutOneWay(cluster.Silo(victim).Id, inbound: deaf);
            await Eventually.Async(
                async () =>
                    (status = await cluster.StatusAsync()).Silos.Single(silo => silo.Name == name).State == "silent",
                $"the {(deaf ? "deaf" : "mute")} silo with the role {role} is missed"
            );
            OwnNetwork.Mend();
        }
    }

    private static string RoleOf(ClusterReport status, string silo) =>
        status.Council.FirstOrDefault(seat => seat.Endpoint == silo)?.Role is { } role and not "candidate"
            ? role
            : "none";
}
