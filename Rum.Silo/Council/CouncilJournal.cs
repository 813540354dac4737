using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Usage;

namespace Rum.Silo.Council;

/// <summary>Something that a person who watches the cluster wants to know of.</summary>
/// <param name="Number">Rising by one.</param>
/// <param name="At">When, by this machine's clock.</param>
/// <param name="Decree">The decree that it was decided in, 0 for what is noticed, not decided.</param>
/// <param name="Kind">join, leave, silent, heard, lost, recovered, session, expired, segment or freed.</param>
/// <param name="Text">In words.</param>
internal readonly record struct JournalEntry(ulong Number, DateTimeOffset At, ulong Decree, string Kind, string Text);

/// <summary>
/// The latest of what the council decided and noticed since its process started. One thread writes, any may read.
/// </summary>
internal sealed class CouncilJournal(TimeProvider time)
{
    /// <summary>Entries kept.</summary>
    public const int Max = 200;

    private readonly List<JournalEntry> _entries = new(Max);

    // Resizes are routine, so only the latest keeps its entry.
    private ulong _lastResize;
    private ulong _next = 1;
    private int _lost;

    /// <summary>The events with names, which <see cref="Entries"/> must not have. Only the writing thread.</summary>
    internal NamedEvents Named { get; } = new(time);

    /// <summary>What is kept, oldest first.</summary>
    public IReadOnlyList<JournalEntry> Entries
    {
        get
        {
            lock (_entries)
                return [.. _entries];
        }
    }

    /// <summary>
    /// A command that was decided, if it is one to tell of: what was asked for again is no news. It changes no view,
    /// and no session or segment comes or goes by it.
    /// </summary>
    public void Decided(ulong decree, Command command, Result result, bool viewChanged, bool cameOrWent = true)
    {
        if (result.Error != RumError.None)
            return;
        if (command is Resize resize && result is SegmentResult sized && result.Decree == decree)
            Resized(decree, resize, sized);
        if (command is Join or Leave ? !viewChanged : !cameOrWent)
            return;
        (string Kind, string Text)? told = (command, result) switch
        {
            (Join join, JoinResult joined) => (
                "join",
                $"silo {join.Silo.Name} joined as silo {joined.Silo.Value}, incarnation {join.Silo.Incarnation}"
            ),
            (Leave leave, _) => ("leave", $"silo {leave.Silo.Value} left"),
            (OpenSession open, SessionResult opened) => (
                "session",
                $"session {opened.Session.Value} opened{(open.ClientName.Length > 0 ? " by " + open.ClientName : "")}"
            ),
            (CloseSession close, _) => ("session", $"session {close.Session.Value} closed"),
            (Expire expire, _) => (
                "expired",
                $"session {expire.Session.Value} expired: no heartbeat for its whole lease"
            ),
            (Allocate allocate, SegmentResult made) => (
                "segment",
                $"segment {made.Segment.Value} of {Core.Configuration.ByteSize.Format(made.Size)} "
                    + $"allocated by session {allocate.Session.Value}"
            ),
            (BeginClone begin, SegmentResult made) => (
                "segment",
                $"segment {made.Segment.Value} allocated by session {begin.Session.Value} "
                    + $"as a clone of segment {begin.Source.Value}"
            ),
            (Free free, _) => (
                "freed",
                free.Segment.Value != 0
                    ? $"segment {free.Segment.Value} freed"
                    : $"segment with key {new SegmentKey(free.Key)} freed"
            ),
            _ => null,
        };
        if (told is var (kind, text))
            Add(decree, kind, text);
    }

    /// <summary>A view in force: how many of its shards are lost.</summary>
    public void Seen(ulong decree, ClusterView view) =>
        Seen(decree, view.Shards.Count(shard => shard.State == ShardState.Lost));

    internal void Seen(ulong decree, int lost)
    {
        if (lost > _lost)
            Add(decree, "lost", $"{lost - _lost} shards are lost: no silo holds their pages");
        _lost = lost;
    }

    /// <summary>A silo that hasn't been heard for long.</summary>
    public void Silent(string silo) =>
        Add(0, "silent", $"silo {silo} is unresponsive: pages stored only there are unavailable until it responds");

    /// <summary>A session whose lease is over, and that is kept.</summary>
    public void Silent(SessionId session) =>
        Add(
            0,
            "session",
            $"session {session.Value} is unresponsive: its anonymous memory is kept until the grace period ends"
        );

    /// <summary>A silent silo that is heard.</summary>
    public void HeardAgain(string silo) => Add(0, "heard", $"silo {silo} is responding again");

    /// <summary>Segments went back to a snapshot.</summary>
    internal void Recovered(ulong decree, int segments, SnapshotLabel last) =>
        Add(
            decree,
            "recovered",
            $"{segments} lost segments went back to snapshot {last.Name} of {SnapshotText.Utc(last.TimeMs)}"
        );

    private void Resized(ulong decree, Resize resize, SegmentResult now)
    {
        lock (_entries)
            _entries.RemoveAll(entry => entry.Number == _lastResize);
        _lastResize = _next;
        Add(
            decree,
            "segment",
            $"segment {now.Segment.Value} resized to {Core.Configuration.ByteSize.Format(now.Size)} by "
                + $"session {resize.Session.Value}"
        );
    }

    private void Add(ulong decree, string kind, string text)
    {
        if (kind is not ("session" or "expired" or "segment" or "freed"))
            Named.Add(kind, text);
        lock (_entries)
        {
            if (_entries.Count == Max)
                _entries.RemoveAt(0);
            _entries.Add(new JournalEntry(_next++, time.GetUtcNow(), decree, kind, text));
        }
    }
}
