using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Reporting;
using Rum.Silo.StateMachine;

namespace Rum.Cluster.Tests.Council;

/// <summary>Copies go to different machines, and <c>rum status</c> claims only losses that are survived.</summary>
public sealed class MachineTests
{
    private readonly CouncilMachine _council = new(Guid.NewGuid(), 1, 64);
    private readonly HashSet<SiloId> _unresponsive = [];
    private ulong _sessions;

    [Fact]
    public void The_upgrade_moves_copies_apart_and_the_warning_lasts_until_then()
    {
        Build(upgraded: false, "a", "b", "c", "a", "b");
        Assert.Contains("have all their copies on the same machine", Assert.Single(Report().Warnings));
        Assert.Contains("any one silo (its pages have other copies), but not of the machine of ", Report().Survivable);

        Say(new RaiseLevel(FeatureLevel.V02));
        Assert.NotEmpty(Report().Warnings);
        FinishCopying();
        Assert.Empty(Report().Warnings);
        Assert.Contains("any one silo (its pages have other copies), and of any one machine", Report().Survivable);
    }

    [Fact]
    public void One_machine_is_never_called_safe()
    {
        Build(upgraded: true, "a", "a", "a");
        Assert.Contains("run on the same machine", Assert.Single(Report().Warnings));
        Assert.Contains("but not of the one machine", Report().Survivable);
    }

    [Fact]
    public void A_copy_on_a_silo_that_is_missed_but_not_yet_marked_dead_does_not_count()
    {
        Build(upgraded: true, "a", "b", "c", "d", "e");
        _unresponsive.Add(new SiloId(4));
        Assert.StartsWith("no single loss", Report().Survivable);
    }

    [Fact]
    public void Shards_that_move_to_a_new_silo_need_their_capacity_only_once()
    {
        const string Lack = "lack the capacity";
        Build(upgraded: true, "a", "b", "c");
        Say(new Configure(2));
        Allocate(extents: 256);
        Assert.Contains(Lack, Report().Survivable);

        Join(3, "d");
        Assert.True(Report().Shards.Learning > 0);
        Assert.DoesNotContain(Lack, Report().Survivable);
        FinishCopying();
        Assert.DoesNotContain(Lack, Report().Survivable);
    }

    [Fact]
    public void Each_machine_that_is_called_dispensable_is_lost_without_damage()
    {
        int claims = 0;
        for (int seed = 0; seed < 60; seed++)
        {
            var random = new Random(seed);
            string[] hosts = [.. Enumerable.Range(0, random.Next(3, 8)).Select(_ => $"host{random.Next(5)}")];
            var cluster = new MachineTests();
            cluster.Build(upgraded: seed % 3 > 0, hosts);
            if (seed % 3 > 0 && hosts.Distinct().Count() > 1)
                Assert.Empty(cluster.Report().Warnings);
            if (!cluster.Report().Survivable.Contains("and of any one machine"))
                continue;
            claims++;
            string doomed = hosts[random.Next(hosts.Length)];
            Member[] members = [.. cluster._council.View.Members];
            foreach (Member silo in members.Where(it => it.HostId == doomed))
                cluster.Say(new Leave(silo.Id, silo.Incarnation));
            Assert.Equal(0, cluster.Report().Shards.Lost);
            Assert.True(members.Take(3).Count(it => it.HostId != doomed) >= 2);
        }
        Assert.InRange(claims, 10, 59);
    }

    private void Build(bool upgraded, params string[] hosts)
    {
        if (upgraded)
            Say(new RaiseLevel(FeatureLevel.V02));
        foreach ((int i, string host) in hosts.Index())
            Join(i, host);
        Allocate(extents: 64);
    }

    private void Join(int i, string host) =>
        Say(
            new Join(
                new Member(default, $"s{i}", new((ulong)i + 1), $"10.0.0.{i}:1", "", "", host, "", "", 1L << 34, false)
            )
        );

    private void Allocate(long extents)
    {
        var session = (SessionResult)Say(new OpenSession(++_sessions, "", "", 0));
        Say(new Allocate(session.Session, 0, extents * Layout.ExtentSize, 2, default, default));
    }

    private Result Say(Command command)
    {
        Result result = _council.Apply(_council.Decree + 1, new RequestId(command.Speaker, 0, 1), command);
        Assert.Equal("", result.Message);
        return result;
    }

    private void FinishCopying()
    {
        while (Report().Shards.Learning > 0)
        {
            foreach ((int index, ShardView shard) in _council.View.Shards.Index().ToArray())
            {
                if (shard.Replicas is [.., { State: ReplicaState.Learning } copy])
                    Say(new CaughtUp(copy.Silo, copy.Incarnation, new ShardId((ushort)index), shard.Epoch));
            }
        }
    }

    // As a leader reports it whose voters are the first three silos.
    private ClusterReport Report()
    {
        ClusterStatus status = ((StatusAnswer)_council.Query(new Describe())).Status;
        return ReportMapper.Report(
            status with
            {
                Council =
                [
                    .. _council
                        .View.Members.Take(3)
                        .Select(static it => new SeatStatus(
                            new CouncilSeat(it.Id.Value, it.Id, "", true),
                            false,
                            0,
                            0
                        )),
                ],
                Members =
                [
                    .. status.Members.Select(it =>
                        it with
                        {
                            SilentMs = _unresponsive.Contains(it.Member.Id) ? 1500 : 0,
                        }
                    ),
                ],
                Details = new ClusterDetails(_council.Level)
                {
                    Risks = _council.AssessLosses(Absences.None with { Unresponsive = _unresponsive }),
                },
            }
        );
    }
}
