using Rum.Core;
using Rum.Core.Council;

namespace Rum.Pager.Session;

/// <summary>
/// Named segments that the council took from this session, which was unresponsive or read them by a grant. Calls on one
/// fail until the program has closed it. Any thread.
/// </summary>
internal sealed class RevokedSegments(
    ICouncilSession council,
    Paging.Pager pager,
    MappedSegments segments,
    SegmentReleases releases
)
{
    public bool HasLostChanges => Array.Exists(segments.Revoked, static it => it.Writable);

    /// <summary>Unmaps a segment without a flush. It takes no claim, whose holder may be waiting for a view.</summary>
    public void Add(SegmentId id)
    {
        if (segments.Revoke(id) is not { } segment)
            return;
        // A load from it ends the process, which then cannot say why.
        CallException why = Failures.Revoked(segment);
        Host.Say($"rum: {why.Message} Accessing it now raises SIGSEGV");
        pager.Revoke(why.Error, segment.Address);
    }

    public void ThrowIfChangesAreLost()
    {
        if (Array.Find(segments.Revoked, static it => it.Writable) is { } segment)
            throw Failures.Revoked(segment);
    }

    /// <summary>False if none is at this address. A writer's is closed, and then reported as an error.</summary>
    public bool TryClose(nint address)
    {
        if (Array.Find(segments.Revoked, it => it.Address == address) is not { } segment)
            return false;
        using MappedSegments.KeyClaim claim = segments.Claim(segment.Key);
        if (--segment.Opens == 0)
        {
            segments.Remove(segment);
            // One that was opened again is released by that handle.
            if (segments.WithId(segment.Segment) is null)
                releases.Send(segment, new Close(council.Session, segment.Segment));
        }
        return segment.Writable ? throw Failures.Revoked(segment) : true;
    }
}
