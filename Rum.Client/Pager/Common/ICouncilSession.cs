using Rum.Core;
using Rum.Core.Council;

namespace Rum.Pager.Common;

/// <summary>
/// The council as the rest of the client sees it: commands of this process's session, one after the other per calling
/// thread.
/// </summary>
internal interface ICouncilSession
{
    /// <summary>This process's session.</summary>
    SessionId Session { get; }

    /// <summary>The newest view known.</summary>
    ClusterView View { get; }

    /// <summary>
    /// Has a command decided and returns its result, which is never Pending: that is asked again for a while. Blocks
    /// the calling thread. Throws <see cref="CallException"/> when the council can't be reached (within
    /// <paramref name="patience"/>, if given) or the session ended.
    /// </summary>
    Result Execute(Command command, TimeSpan? patience = null);

    /// <summary>Asks the council something that changes nothing.</summary>
    CouncilAnswer Query(CouncilRequest request);

    /// <summary>Asks for a segment's state. Throws <see cref="CallException"/> if there is none.</summary>
    SegmentDetails Show(SegmentId segment)
    {
        CouncilAnswer answer = Query(new ShowSegment(UInt128.Zero, segment));
        return answer is SegmentAnswer { Details: { } details }
            ? details
            : throw new CallException(answer.Error, answer.Message);
    }

    /// <summary>Gives an open segment so many copies, unless that is 0. Returns the refusal, if any.</summary>
    Result? ChangeCopies(SegmentId segment, int copies)
    {
        if ((copies == 0 ? null : Show(segment).Info) is not { } info || info.Copies == copies)
            return null;
        string what = $"the copies of {info.Tag?.Title ?? $"{segment}"} from {info.Copies} to {copies}";
        if (Execute(new SetCopies(Session, (byte)copies, [segment])) is { Error: not RumError.None } refused)
            return refused with { Message = $"cannot change {what}: {refused.Message}" };
        Host.Say($"rum: changing {what}, as requested; rum status shows the progress");
        return null;
    }
}
