using System.Text;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.StateMachine;

namespace Rum.Tests.Unit.Core;

/// <summary>The steps of a publishing client, on a <see cref="CouncilBench"/>.</summary>
internal static class VersionBench
{
    public static UInt128 KeyOf(string name) => SegmentKey.FromName(name).Value;

    public static SessionId SessionOf(this CouncilBench council, string tenant)
    {
        var open = new OpenSession((ulong)council.Log.Count + 1, tenant, tenant, 0)
        {
            Owner = KeyOwner.OfTenant(Encoding.UTF8.GetBytes(tenant)),
        };
        return Assert.IsType<SessionResult>(council.Say(open)).Session;
    }

    public static Result Must(this CouncilBench council, Command command)
    {
        Result result = council.Say(command);
        Assert.True(result.Error == RumError.None, result.Message);
        return result;
    }

    public static PublishDraft Draft(
        this CouncilBench council,
        SessionId session,
        string name,
        long size = 4096,
        SiloId silo = default
    )
    {
        DraftBase current = council.Must(new BeginDraft(session, KeyOf(name))) is SegmentResult it
            ? new(it.Segment, it.Token)
            : default;
        return new(session, council.Allocate(session, size, silo: silo).Segment, KeyOf(name), current);
    }

    public static SegmentId Publish(
        this CouncilBench council,
        SessionId session,
        string name,
        long size = 4096,
        SiloId silo = default
    ) => ((SegmentResult)council.Must(council.Draft(session, name, size, silo))).Segment;

    public static IReadOnlyList<SegmentInfo> Segments(this CouncilBench council, CouncilRequest? list = null) =>
        Assert.IsType<SegmentsAnswer>(council.Machine.Query(list ?? new ListSegments(default, int.MaxValue))).Segments;

    /// <summary>Takes a complete snapshot, and returns its number.</summary>
    public static ulong Snapshot(this CouncilBench council)
    {
        council.Must(new BeginSnapshot("", 1000 + council.Log.Count));
        ulong id = council.Machine.SnapshotWithoutPoint;
        council.Must(new CutSnapshot(id, id, council.Machine.Decree, council.Machine.ViewDecree, 0));
        foreach (Member silo in council.View.Members)
            council.Must(new SavedSnapshot(id, silo.Id, silo.Incarnation, 1, 1));
        return id;
    }

    /// <summary>Goes on from a checkpoint.</summary>
    public static void Reload(this CouncilBench council)
    {
        council.Machine.Verify();
        byte[] checkpoint = CouncilSnapshot.Encode(council.Machine);
        Assert.True(CouncilSnapshot.TryDecode(checkpoint, out CouncilMachine? machine));
        machine.Verify();
        Assert.Equal(checkpoint, CouncilSnapshot.Encode(machine));
        council.Machine = machine;
    }
}
