using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Council;

/// <summary>
/// The council answers as soon as it has a quorum, which is before the silos have joined, even the leader's own. For a
/// bounded time, an allocation that lacks those silos is told to wait instead of being refused.
/// </summary>
internal sealed class JoinWatch(SeatState seat)
{
    private const long WaitNs = 30_000_000_000;

    // Silos that left before this process started, and may be starting with it.
    private readonly HashSet<SiloId> _expected = [];
    private long _electedNs,
        _leftNs;

    public void Begin()
    {
        _electedNs = _leftNs = seat.NowNs;
        _expected.UnionWith(
            from member in seat.Machine.View.Members
            where member is { State: MemberState.Left, Capacity: > 0 } && seat.OwnSilo.Value == 0
            select member.Id
        );
    }

    public void Learn(Command command, Result result)
    {
        if (command is Leave)
            _leftNs = seat.NowNs;
        if (result is JoinResult { Error: RumError.None } joined)
            _expected.Remove(joined.Silo);
    }

    public Result Explain(Command command, Result result) =>
        command is Allocate allocate && result.Error != RumError.None && WhyWait(allocate, result.Error) is { } why
            ? new Result(RumError.Pending, ReleasedWording.WaitPrefix + why, result.Decree)
            : result;

    private string? WhyWait(Allocate allocate, RumError error)
    {
        // A client settles a request slot with an allocation of size 0.
        if (seat.NowNs - _leftNs > WaitNs || allocate.Size <= 0)
            return null;
        Member[] offering = [.. seat.Machine.View.Members.Where(static it => it.Capacity > 0)];
        if (error == RumError.InvalidArgument)
        {
            // The cluster's default says how many silos its operator means to start.
            int copies = allocate.Copies == 0 ? seat.Machine.DefaultCopies : allocate.Copies;
            return offering.Length < copies && copies <= seat.Machine.DefaultCopies
                ? $"{copies} copies need {copies} silos that offer memory, and {offering.Length} have joined so far"
                : null;
        }
        if (error != RumError.OutOfMemory || seat.Machine.IsOverQuota(allocate))
            return null;
        if (offering.All(static it => it.State == MemberState.Left))
            return "no silo that offers memory has joined yet";
        return _expected.Count > 0 && seat.NowNs - _electedNs <= WaitNs
            ? $"silo {seat.NameOf(_expected.First())} has not joined since the cluster started"
            : null;
    }
}
