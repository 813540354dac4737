using Rum.Core;
using Rum.Core.Council;
using Rum.Pager.Common;

namespace Rum.Pager.Session;

/// <summary>The council's part in a draft, whether that is mapped or written as files. Any thread.</summary>
internal sealed class DraftCommands(CouncilSession council)
{
    public static Result ThrowIfRefused(Result result) =>
        result.Error == RumError.None ? result : throw new CallException(result.Error, result.Message);

    /// <summary>What the name refers to now, which the publication must find unchanged.</summary>
    public DraftBase Begin(UInt128 key, SegmentTag? tag)
    {
        Result result = council.Execute(new BeginDraft(council.Session, key) { Tag = tag });
        return ThrowIfRefused(result) is SegmentResult it ? new DraftBase(it.Segment, it.Token) : default;
    }

    public void Commit(PublishDraft publish)
    {
        try
        {
            // Only this session can free its draft. If that is gone, an unanswered attempt has published it.
            if (council.ExecuteUntilAnswered(publish) is { Error: not RumError.NotFound } result)
                ThrowIfRefused(result);
        }
        catch (CallException unsure)
            when (unsure.Error is RumError.Unavailable or RumError.Timeout or RumError.SessionExpired)
        {
            throw new CallException(
                unsure.Error,
                $"it is unknown whether version {publish.Draft.Value} was published: {unsure.Message}"
            );
        }
    }
}
