using Rum.Core;
using Rum.Core.Council;
using Rum.FastPath.Linux;
using Rum.Pager.Common;
using static Rum.Pager.Session.DraftCommands;

namespace Rum.Pager.Session;

/// <summary>Drafts, their publication, and the versions and grants of names. Any thread.</summary>
internal sealed class SegmentVersions(CouncilSession council, SegmentMapper mapper, SegmentReleases releases)
{
    private readonly DraftCommands _drafts = new(council);

    /// <summary>Maps a draft of zeros.</summary>
    public MappedSegment CreateDraft(
        nuint size,
        UInt128 key,
        SegmentTag? tag,
        SiloSet silos,
        SegmentFlags flags,
        int copies
    )
    {
        DraftBase current = _drafts.Begin(key, tag);
        return DraftAt(mapper.Allocate(size, UInt128.Zero, null, silos, flags, copies), key, tag, current);
    }

    /// <summary>Maps a draft with the bytes of the name's current segment.</summary>
    public MappedSegment CloneDraft(UInt128 key, SegmentTag? tag)
    {
        _drafts.Begin(key, tag);
        (nint clone, DraftBase source) = mapper.CloneNamed(key, tag);
        return DraftAt(clone, key, tag, source);
    }

    /// <summary>
    /// Returns the new version. The draft is unmapped first, so that no store can follow its publication, and is freed
    /// if it is not published.
    /// </summary>
    public SegmentId Publish(nint address, SegmentKind kind)
    {
        if (mapper.Find(address) is not { Publication: { } publish } draft)
            throw new CallException(
                RumError.BadPointer,
                $"0x{address:x} is not the start of a draft, or it was already published or freed. "
                    + "Begin one with rum_draft or rum_draft_clone."
            );
        RumError flushed = mapper.Seal(draft);
        try
        {
            Failures.Check(flushed, "the draft could not be flushed, so nothing was published");
            if (draft.ShrinkUnreported)
                ThrowIfRefused(council.ExecuteUntilAnswered(new Resize(council.Session, draft.Segment, draft.Bytes)));
            _drafts.Commit(publish with { Tag = publish.Tag is { } tag ? tag with { Kind = kind } : null });
            return draft.Segment;
        }
        catch (CallException failure) when (failure.Error != RumError.SessionExpired)
        {
            releases.Send(draft, new DiscardDraft(council.Session, draft.Segment));
            throw;
        }
    }

    /// <summary>Waits until a name has a whole published version other than the known one, and maps it.</summary>
    /// <param name="seconds">Negative for no limit.</param>
    public MappedSegment OpenNext(UInt128 key, SegmentTag? tag, ulong known, double seconds)
    {
        long beganNs = MonotonicClock.NowNs;
        NameState state = default;
        while (true)
        {
            double left = seconds < 0 ? seconds : Math.Max(0, seconds - ((MonotonicClock.NowNs - beganNs) / 1e9));
            state = council.Names.Wait(key, state, left, static () => false);
            if (state.Version == 0 || state.Version == known || state.IsLost || TryOpen(key, tag) is not { } next)
                continue;
            if (next.IsPublished && next.Segment.Value != known)
                return next;
            mapper.Close(next.Address);
        }
    }

    /// <summary>The named segments of this session's tenant.</summary>
    public IEnumerable<SegmentInfo> ListNames()
    {
        UInt128 after = UInt128.Zero;
        while (true)
        {
            CouncilAnswer answer = council.Query(new ListNames(council.Session, after));
            if (answer is not SegmentsAnswer page)
                throw new CallException(answer.Error, answer.Message);
            foreach (SegmentInfo segment in page.Segments)
                yield return segment;
            if (!page.More)
                yield break;
            after = page.Segments[^1].Key;
        }
    }

    public void SetGrant(string name, string tenant, bool on)
    {
        // Longer ones would not fit into a request.
        if (!new Grant("", name, tenant).IsSound)
            throw new CallException(RumError.InvalidArgument, Grant.Expected);
        ThrowIfRefused(council.Execute(new SetGrant(council.Session, name, tenant, on)));
    }

    private MappedSegment DraftAt(nint address, UInt128 key, SegmentTag? tag, DraftBase current)
    {
        MappedSegment draft = mapper.At(address);
        draft.Publication = new PublishDraft(council.Session, draft.Segment, key, current) { Tag = tag };
        return draft;
    }

    private MappedSegment? TryOpen(UInt128 key, SegmentTag? tag)
    {
        try
        {
            return mapper.At(mapper.Open(key, tag, OpenMode.Read, out _));
        }
        catch (CallException deleted) when (deleted.Error == RumError.NotFound)
        {
            return null;
        }
    }
}
