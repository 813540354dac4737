using System.Collections.Concurrent;
using Rum.Core;
using Rum.Core.Council;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

/// <summary>
/// Tells the council that this process has let go of a segment. The program cannot repeat that once the segment is
/// unmapped, so what the council misses is sent again; it would otherwise stay held until the process exits.
/// </summary>
internal sealed class SegmentReleases(ICouncilSession council, MappedSegments segments)
{
    private static readonly TimeSpan RetryPatience = TimeSpan.FromSeconds(1);

    // At most one for each segment that was mapped when the council stopped answering.
    private readonly ConcurrentDictionary<MappedSegment, Command> _unanswered = new();

    /// <summary>Sends a command that closes or frees an unmapped segment, and that may be repeated.</summary>
    public Result Send(MappedSegment segment, Command release)
    {
        try
        {
            return council.Execute(release);
        }
        catch (CallException silent) when (silent.Error == RumError.Unavailable)
        {
            _unanswered[segment] = release;
            return new Result(silent.Error, silent.Message, 0);
        }
    }

    public void Retry()
    {
        if (_unanswered.IsEmpty)
            return;
        foreach ((MappedSegment segment, Command release) in _unanswered)
        {
            using MappedSegments.KeyClaim? claim = segments.TryClaim(segment.Key);
            if (claim is null)
                continue;
            try
            {
                // One that was opened again is released by its next close.
                if (segments.WithId(segment.Segment) is null)
                    council.Execute(release, RetryPatience);
                _unanswered.TryRemove(segment, out _);
            }
            catch (CallException)
            {
                return;
            }
        }
    }
}
