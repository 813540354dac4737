using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

public sealed class PlaneTableTests
{
    private readonly CouncilMachine _machine = new(Guid.Empty, ringShards: 64);

    [Fact]
    public void A_cluster_with_older_silos_records_nothing_that_they_cannot_read()
    {
        Assert.Equal(RumError.Incompatible, Apply(new SetPlane(PlaneChoice.Default)));
        Assert.Equal(RumError.Incompatible, Apply(new PutMembershipRow(Row("a", 1), 0, 0)));
        Assert.Equal(CheckpointSections.None, _machine.Sections);
    }

    [Fact]
    public void A_write_that_is_sent_twice_succeeds_twice_and_takes_effect_once()
    {
        Apply(new RaiseLevel(FeatureLevel.V02));
        var put = new PutMembershipRow(Row("a", 1), 0, 0);
        Assert.Equal(RumError.None, Apply(put));
        Assert.Equal(RumError.None, Apply(new PutMembershipRow(Row("b", 2), 0, 1)));
        Assert.Equal(RumError.None, Apply(put));
        Assert.Equal(2, Read(_machine).Version);
    }

    [Fact]
    public void A_row_is_replaced_or_removed_only_by_its_present_tag()
    {
        Apply(new RaiseLevel(FeatureLevel.V02));
        Apply(new PutMembershipRow(Row("a", 1), 0, 0));
        Assert.Equal(RumError.None, Apply(new PutMembershipRow(Row("a", 2), 1, 1)));
        Assert.Equal(RumError.StaleView, Apply(new PutMembershipRow(Row("a", 3), 1, 2)));
        Apply(new RemoveMembershipRows([1]));
        Assert.Equal(2UL, Assert.Single(Read(_machine).Rows).Tag);
    }

    [Fact]
    public void A_full_table_refuses_new_rows()
    {
        Apply(new RaiseLevel(FeatureLevel.V02));
        for (int i = 0; i < MembershipRow.RowsMax; i++)
            Assert.Equal(RumError.None, Apply(new PutMembershipRow(Row($"{i}", (ulong)i + 1), 0, i)));
        Assert.Equal(RumError.OutOfMemory, Apply(new PutMembershipRow(Row("more", 1), 0, MembershipRow.RowsMax)));
    }

    [Fact]
    public void A_checkpoint_keeps_the_plane_and_the_table()
    {
        Apply(new RaiseLevel(FeatureLevel.V02));
        var choice = new PlaneChoice(Orleans: true, MembershipProvider.Redis);
        Apply(new SetPlane(choice));
        Apply(new PutMembershipRow(Row("a", 1) with { Gateway = "gwy.tcp://10.0.0.1:7440/1" }, 0, 0));
        Apply(new PutMembershipRow(Row("b", 2), 0, 1));
        Apply(new TouchMembershipRow("b", 99));

        Assert.True(CouncilSnapshot.TryDecode(CouncilSnapshot.Encode(_machine), out CouncilMachine? read));
        Assert.Equal(choice, read.Plane);
        Assert.Equivalent(Read(_machine), Read(read), strict: true);
        Assert.Equal(99, Read(read).Rows[1].AliveTicks);
        Assert.Equal(["gwy.tcp://10.0.0.1:7440/1"], ((GatewaysAnswer)read.Query(new ListGateways())).Gateways);
    }

    [Fact]
    public void After_the_loss_of_a_majority_the_table_is_empty_and_newer_than_any_lost_version()
    {
        _machine.InitializePlane(PlaneChoice.Default);
        Apply(new RaiseLevel(FeatureLevel.V02));
        Apply(new PutMembershipRow(Row("a", 1), 0, 0));
        _machine.Refound(seat: 1);
        Assert.Equal(PlaneChoice.Default, _machine.Plane);
        Assert.Empty(Read(_machine).Rows);
        Assert.InRange(Read(_machine).Version, 10_000, int.MaxValue);
    }

    private static MembershipRow Row(string key, ulong tag) => new(key, tag, "", 5, [1, 2, 3]);

    private static MembershipAnswer Read(CouncilMachine machine) =>
        (MembershipAnswer)machine.Query(new ReadMembership());

    private RumError Apply(Command command) => _machine.Apply(_machine.Decree + 1, default, command).Error;
}
