using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>Which sessions hold what a command needs. The leader decides what follows for unresponsive ones.</summary>
internal sealed class HolderQueries(
    DecreeCounter decrees,
    SegmentTable segments,
    SessionTable sessions,
    ShardTable shards
)
{
    /// <summary>
    /// The sessions for which a command is refused, or gives less than it could: the writer of its segment, and the
    /// readers of one that is to be freed. A grantee is never in the way.
    /// </summary>
    public IReadOnlyList<SessionId> HoldersAgainst(Command command)
    {
        if (Contested(command) is not { } segment)
            return [];
        IEnumerable<SessionId> readers =
            command is Free ? segment.Readers.Select(static it => new SessionId(it)).Except(segment.Grantees) : [];
        return [.. readers.Append(segment.Writer).Where(holder => holder.Value != 0 && holder != command.Speaker)];
    }

    /// <summary>The entry that takes a command's segment from a holder; null if its session must end.</summary>
    public RevokeSegment? Revocation(Command command, SessionId holder) =>
        SessionNonce.IsRevocable(sessions[holder.Value].Nonce) ? new(holder, Contested(command)!.Id) : null;

    /// <summary>
    /// The refusal of a command that must not be proposed; null: it may be. Who has a segment open keeps it: as one
    /// that somebody writes, one that others read isn't freed. Whoever leads asks this, and not
    /// the machine when it applies a decree: logs hold frees that were decided without it.
    /// </summary>
    public Result? Objection(Command command)
    {
        if (command is not Free free || HoldersAgainst(command) is not [var holder, ..])
            return null;
        return decrees.Refuse(
            RumError.SegmentBusy,
            $"{Find(free)!.TitleFor(free.Session)} is open in {sessions[holder.Value].TitleFor(free.Session)}; "
                + $"free it after that session has closed it. Nothing was changed."
        );
    }

    /// <summary>What there is to give back of a session's anonymous memory.</summary>
    public long AnonymousOf(SessionId session) =>
        sessions.OwnedBy(session).Sum(static segment => SegmentTable.Info(segment).Charged);

    /// <summary>Whether a session has anonymous memory, and the silos have lost all that they kept for it.</summary>
    public bool HasLostAll(SessionId session) =>
        sessions.OwnedBy(session).Any()
        && sessions
            .KeptBy(session)
            .All(segment =>
                segment
                    .Held.All()
                    .All(extent =>
                        shards[shards.ShardOf(segment, extent).Value].State == ShardState.Lost
                        || segments.HasLost(segment, extent)
                    )
            );

    private SegmentRecord? Contested(Command command)
    {
        KeyOwner asker = KeyOwner.Of(command.Speaker.Value);
        SegmentRecord? segment = command switch
        {
            Free free => Find(free),
            Open { Mode: not OpenMode.Read } or BeginDraft or OpenToClone or PublishDraft => segments.Names.Find(
                command.TaggedKey,
                asker
            ),
            _ => null,
        };
        // A command that will be refused as Forbidden must not affect, or learn about, another tenant's sessions.
        return segment is { IsNamed: true, IsPublished: false } && asker.MayUse(segment.Id) ? segment : null;
    }

    private SegmentRecord? Find(Free free) =>
        free.Segment.Value == 0
            ? segments.Names.Find(free.Key, KeyOwner.Of(free.Session.Value))
            : segments.GetValueOrDefault(free.Segment.Value);
}
