using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>Copies in different racks: the cluster's default, and what an allocation says instead.</summary>
public sealed class RackTests
{
    private const long Room = 64 * CouncilBench.Extent;

    private static CouncilBench Cluster(params string[] racks)
    {
        var council = new CouncilBench();
        for (int i = 0; i < racks.Length; i++)
            council.Join($"silo{i}", Room, racks[i]);
        return council;
    }

    private static Result Allocate(
        CouncilBench council,
        SessionId session,
        SegmentFlags flags = SegmentFlags.None,
        byte copies = 0
    ) => council.Say(new Allocate(session, 0, 4 * CouncilBench.Extent, copies, flags, default));

    private static int[] RacksOfEachShard(CouncilBench council, SegmentResult segment)
    {
        Dictionary<SiloId, string> racks = council.View.Members.ToDictionary(
            static member => member.Id,
            static member => member.Label
        );
        int first = segment.FirstShard.Value / council.View.RingShards * council.View.RingShards;
        return
        [
            .. council
                .View.Shards.Skip(first)
                .Take(council.View.RingShards)
                .Select(shard => shard.Replicas.Select(replica => racks[replica.Silo]).Distinct().Count()),
        ];
    }

    [Fact]
    public void The_default_spreads_copies_over_racks_and_an_allocation_may_say_otherwise()
    {
        // Most of the room is in one rack: what is spread anywhere lies in it often.
        CouncilBench council = Cluster("a", "a", "a", "a", "b");
        SessionId session = council.Session();
        council.Say(new Configure(2, AcrossRacks: true));
        var spread = Assert.IsType<SegmentResult>(Allocate(council, session));
        Assert.Equal(SegmentFlags.Racks, spread.Flags);
        Assert.All(RacksOfEachShard(council, spread), static racks => Assert.Equal(2, racks));
        var anywhere = Assert.IsType<SegmentResult>(Allocate(council, session, SegmentFlags.AnyRack));
        Assert.Equal(SegmentFlags.None, anywhere.Flags);
        Assert.Contains(1, RacksOfEachShard(council, anywhere));

        council.Say(new Configure(2));
        Assert.Equal(SegmentFlags.None, Assert.IsType<SegmentResult>(Allocate(council, session)).Flags);
        Assert.Equal(
            spread.FirstShard.Value / council.View.RingShards,
            Assert.IsType<SegmentResult>(Allocate(council, session, SegmentFlags.Racks)).FirstShard.Value
                / council.View.RingShards
        );
    }

    [Fact]
    public void Fewer_racks_than_copies_are_refused_in_words_but_a_rack_that_is_away_is_not()
    {
        CouncilBench council = Cluster("", "", "");
        SessionId session = council.Session();
        council.Say(new Configure(2, AcrossRacks: true));
        Result refused = Allocate(council, session);
        Assert.Equal(RumError.InvalidArgument, refused.Error);
        Assert.Contains(
            "2 copies in different racks need silos of 2 racks that offer memory; the cluster has 1",
            refused.Message
        );
        Assert.Contains("--label", refused.Message);
        Assert.IsType<SegmentResult>(Allocate(council, session, SegmentFlags.AnyRack));
        Assert.IsType<SegmentResult>(Allocate(council, session, copies: 1));

        SiloId other = council.Join("silo3", Room, "b");
        Assert.IsType<SegmentResult>(Allocate(council, session));
        Assert.Equal(RumError.InvalidArgument, Allocate(council, session, copies: 3).Error);
        Assert.Equal(RumError.None, council.Say(new Leave(other, council.Life(other))).Error);
        Assert.IsType<SegmentResult>(Allocate(council, session));
    }

    [Fact]
    public void The_choice_is_kept_and_shown()
    {
        CouncilBench council = Cluster("a", "b");
        foreach (bool racks in new[] { true, false })
        {
            council.Say(new Configure(2, racks));
            Assert.Equal((2, racks), (council.Status.Copies, council.Status.AcrossRacks));
            Assert.True(CouncilSnapshot.TryDecode(CouncilSnapshot.Encode(council.Machine), out CouncilMachine? back));
            Assert.Equal(((byte)2, racks), (back.DefaultCopies, back.DefaultRacks));
            byte[] buffer = new byte[4096];
            int length = AnswerCodec.Encode(buffer, council.Machine.Query(new Describe()));
            Assert.True(AnswerCodec.TryDecode(buffer.AsSpan(0, length), out CouncilAnswer? answer));
            Assert.Equal((2, racks), (((StatusAnswer)answer).Status.Copies, ((StatusAnswer)answer).Status.AcrossRacks));
        }
    }
}
