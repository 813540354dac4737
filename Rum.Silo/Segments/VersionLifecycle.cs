using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>
/// Publishes drafts. Each version is a segment with a number of its own, and pages are addressed by that number, so no
/// reader can see pages of two versions. A publication only changes which segment the name refers to.
/// </summary>
internal sealed class VersionLifecycle(
    DecreeCounter decrees,
    SegmentTable segments,
    SessionTable sessions,
    ShardTable shards,
    RestoreState restores,
    SegmentLifecycle segmentLifecycle
)
{
    public Result Execute(BeginDraft begin) =>
        CheckName(begin, out SegmentRecord? current) is { } wrong ? decrees.Refuse(wrong)
        : current is null ? decrees.Done()
        : segmentLifecycle.Opened(current, BaseOf(current).Token);

    public Result Execute(OpenToClone open)
    {
        if (CheckName(open, out SegmentRecord? source) is { } wrong)
            return decrees.Refuse(wrong);
        ulong unchangedSince =
            source is null ? 0
            : source.UnchangedSince is > 0 and var since ? since
            : source.Token;
        Result opened = segmentLifecycle.Execute(
            new Open(open.Session, open.Key, OpenMode.WriteElseRead) { Tag = open.Tag }
        );
        if (opened is SegmentResult { Token: not 0 })
            source!.UnchangedSince = unchangedSince;
        return opened;
    }

    public Result Execute(PublishDraft publish)
    {
        KeyOwner tenant = KeyOwner.Of(publish.Session.Value);
        SegmentRecord? draft = segments.GetValueOrDefault(publish.Draft.Value);
        if (draft is { IsPublished: true } && draft.Key == publish.Key && KeyOwner.Of(draft.Id.Value) == tenant)
            return segmentLifecycle.Opened(draft, 0);
        if (draft is not { IsAnonymous: true } || draft.Owner != publish.Session)
            return decrees.Refuse(RumError.NotFound, $"{publish.Draft} is not a draft of this session.");
        if ((CheckName(publish, out SegmentRecord? current) ?? CheckDraft(publish, draft, current)) is { } wrong)
            return decrees.Refuse(wrong);

        if (current is not null)
            segmentLifecycle.Supersede(current);
        sessions[publish.Session.Value].Segments.Remove(draft.Id.Value);
        (draft.Key, draft.Owner, draft.Writer) = (publish.Key, default, default);
        draft.Tag = current?.Tag is { } known ? publish.Tag?.CompletedBy(known) ?? known : publish.Tag;
        draft.Flags |= VersionFlags.Published | (tenant.IsTenant ? SegmentName.PerTenant : SegmentFlags.None);
        segments.Publish(draft);
        restores.Forget(draft.Name);
        return segmentLifecycle.Opened(draft, 0);
    }

    public Result Execute(DiscardDraft discard) =>
        segments.GetValueOrDefault(discard.Draft.Value) is { IsAnonymous: true }
            ? segmentLifecycle.Execute(new Free(discard.Session, discard.Draft, UInt128.Zero))
            : decrees.Done();

    // A recovery gives a published version another token, but the same pages.
    private static DraftBase BaseOf(SegmentRecord? segment) =>
        segment is null ? default : new(segment.Id, segment.IsPublished ? 0 : segment.Token);

    private static bool IsAt(SegmentRecord? segment, DraftBase earlier) =>
        BaseOf(segment) == earlier
        || (
            segment is { UnchangedSince: > 0 }
            && segment.Id == earlier.Segment
            && earlier.Token >= segment.UnchangedSince
        );

    private static string TitleOf(VersionCommand command) =>
        command.Tag?.Title ?? $"the segment with key {new SegmentKey(command.TaggedKey)}";

    private Refusal? CheckName(VersionCommand command, out SegmentRecord? current)
    {
        KeyOwner tenant = KeyOwner.Of(command.Session.Value);
        current = segments.Names.Find(command.TaggedKey, tenant);
        if (command.TaggedKey == UInt128.Zero)
            return new Refusal(RumError.InvalidArgument, "a draft needs a name.");
        if (current is null)
            return segmentLifecycle.CheckKey(command.TaggedKey, tenant, command.Tag);
        // A version belongs to its publisher's tenant, so this would change who may read the name.
        if (KeyOwner.Of(current.Id.Value) != tenant)
            return new Refusal(
                RumError.Forbidden,
                $"{TitleOf(command)} has another owner. Publish with the key that created it, or use another name."
            );
        if (current.Tag is { Kind: not (SegmentKind.Segment or SegmentKind.Dictionary) } tag)
            return new Refusal(
                RumError.InvalidArgument,
                $"{TitleOf(command)} is a {tag.KindText}, which has no versions. Use another name."
            );
        if (current is { Writer.Value: not 0, UnchangedSince: not 0 })
            return new Refusal(RumError.Pending, $"{ReleasedWording.ClonePrefix}{TitleOf(command)}");
        return current.Writer.Value == 0
            ? null
            : new Refusal(
                RumError.SegmentBusy,
                $"{TitleOf(command)} is open for writing by {sessions[current.Writer.Value].TitleFor(command.Session)}"
                    + ". Begin a draft after it is closed."
            );
    }

    private Refusal? CheckDraft(PublishDraft publish, SegmentRecord draft, SegmentRecord? current)
    {
        if (!IsAt(current, publish.Base))
        {
            string change =
                current is null ? "deleted"
                : current.Id == publish.Base.Segment ? "opened for writing"
                : publish.Base == default ? "created"
                : "replaced";
            return new Refusal(
                RumError.SegmentChanged,
                $"{TitleOf(publish)} was {change} after the draft was begun, so nothing was published. "
                    + "Begin a new draft."
            );
        }

        return HealthQuery.HasLostPages(draft, segments, shards)
            ? new Refusal(
                RumError.ShardLost,
                $"the draft of {TitleOf(publish)} has lost pages, so nothing was published. Begin a new draft."
            )
            : null;
    }
}
