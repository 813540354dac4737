using System.Globalization;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>The restore that is under way or ended early, and how many there were.</summary>
internal sealed class RestoreState(
    DecreeCounter decrees,
    ClusterPolicy policy,
    TenantTable tenants,
    SegmentTable segments,
    SessionTable sessions
)
{
    private RestoreRecord? _restore;

    /// <summary>Restores into this cluster: each begins a new life of its memory.</summary>
    public uint Count { get; private set; }

    /// <summary>Whether there is a restore to speak of: only then it is in the state's bytes.</summary>
    public bool HasRecord => _restore is not null;

    /// <summary>Whether its segments take the places of those that have their keys.</summary>
    public bool Replaces => _restore is { Replaces: true };

    /// <summary>What the restore under way is called in messages; null: there is none.</summary>
    public string? UnderWay => _restore is { UnderWay: true } ? NameOf(_restore) : null;

    public bool IsRunBy(SessionId session) => _restore?.Session == session;

    public Result Execute(OpenRestore open)
    {
        if (!CouncilLimits.IsSnapshotName(open.Snapshot) || !CouncilLimits.IsTime(open.TimeMs))
            return decrees.Refuse(RumError.InvalidArgument, "a restore must name its snapshot and its start time.");
        if (_restore is { UnderWay: true })
            return decrees.Refuse(RumError.Pending, $"{NameOf(_restore)}, is in progress; only one can run at a time.");
        _restore = new RestoreRecord
        {
            Session = open.Session,
            Snapshot = open.Snapshot,
            TimeMs = open.TimeMs,
            Replaces = open.Replaces,
        };
        return decrees.Done();
    }

    public Result Execute(ReportRestore report)
    {
        if (_restore?.Session != report.Session)
            return decrees.Refuse(RumError.InvalidArgument, NoRestore(report.Session));
        _restore.Percent = Math.Min(report.Percent, (byte)100);
        return decrees.Done();
    }

    public void Add(SegmentName name) => _restore!.Keys.Add(name);

    public void Complete() => _restore = null;

    /// <summary>Frames from before now are refused.</summary>
    public void RaiseCount()
    {
        Count++;
        decrees.ViewChanged();
    }

    /// <summary>Its segments are freed. What can't be found for that reason is remembered, to say so.</summary>
    public void EndEarly(SessionId ended)
    {
        if (_restore is not { } restore || restore.Session != ended)
            return;
        restore.Session = default;
        restore.Keys.RemoveWhere(name => segments.Names.Get(name) is not null);
        if (restore.Keys.Count == 0)
            _restore = null;
    }

    /// <summary>A named segment has the key now, however the restore of another one ended.</summary>
    public void Forget(SegmentName name)
    {
        if (_restore is { UnderWay: false } ended && ended.Keys.Remove(name) && ended.Keys.Count == 0)
            _restore = null;
    }

    /// <summary>Why no segment is found by a key.</summary>
    public Refusal Missing(UInt128 key, KeyOwner asker, SegmentTag? asked = null)
    {
        if (segments.Names.IsAmbiguous(key, asker))
            return Ambiguous(key, asked);
        if (IsBeingRestored(key, asker))
            return new Refusal(
                RumError.SegmentBusy,
                $"{asked?.Title ?? $"the segment with key {new SegmentKey(key)}"} is being restored: "
                    + $"{NameOf(_restore!)}, {_restore!.Percent}% done. It can be opened when the restore is complete."
            );
        string why = Includes(key, asker)
            ? $": {NameOf(_restore!)}, was interrupted. Run it again."
            : Grant.WhyMissing(asked?.Name);
        return new Refusal(
            RumError.NotFound,
            asked?.Title is { } title
                ? $"{title} does not exist{why}"
                : $"no segment has the key {new SegmentKey(key)}{why}"
        );
    }

    /// <summary>Whether a client will find a segment by this key when the restore is complete.</summary>
    public bool IsBeingRestored(UInt128 key, KeyOwner asker) => _restore is { UnderWay: true } && Includes(key, asker);

    public bool IsBeingRestored(SegmentName name) => _restore is { UnderWay: true } && _restore.Keys.Contains(name);

    public static string NoRestore(SessionId session) =>
        $"{session} is not running a restore, or the segment has no key.";

    /// <summary>Whether the segments that are being restored are those that the restore knows.</summary>
    public bool IsSound()
    {
        int count = 0;
        foreach (SegmentRecord segment in segments.Values)
        {
            if (!segment.IsBeingRestored)
                continue;
            if (
                segment.Owner != _restore?.Session
                || segment.Writer != segment.Owner
                || segment.Readers.Count > 0
                || !IsBeingRestored(segment.Name)
            )
                return false;
            count++;
        }
        return _restore is not { UnderWay: true } || count == _restore.Keys.Count;
    }

    public void ReadCount(ref SpanReader from) => Count = from.U32();

    public void Write(ref SpanWriter to)
    {
        if (_restore is not { } restore)
            return;
        to.U64(restore.Session.Value);
        to.String(restore.Snapshot);
        to.I64(restore.TimeMs);
        to.Bool(restore.Replaces);
        to.U8(restore.Percent);
        to.U32((uint)restore.Keys.Count);
        foreach (SegmentName name in restore.Keys)
        {
            to.U128(name.Key);
            if (policy.Level != FeatureLevel.Released)
                to.U32(name.Tenant.Value);
        }
    }

    public bool Read(ref SpanReader from)
    {
        _restore = new RestoreRecord
        {
            Session = new SessionId(from.U64()),
            Snapshot = from.String(),
            TimeMs = from.I64(),
            Replaces = from.Bool(),
            Percent = from.U8(),
        };
        int keys = from.Count(16);
        for (int i = 0; i < keys; i++)
            _restore.Keys.Add(
                new SegmentName(from.U128(), policy.Level == FeatureLevel.Released ? default : new KeyOwner(from.U32()))
            );
        return !from.Failed
            && CouncilLimits.IsTime(_restore.TimeMs)
            && (!_restore.UnderWay || sessions.IsOpen(_restore.Session));
    }

    private bool Includes(UInt128 key, KeyOwner asker) =>
        _restore is { Keys: var names }
        && (
            asker.IsTenant
                ? names.Contains(new SegmentName(key, asker)) || names.Contains(new SegmentName(key, default))
                : names.GetViewBetween(new SegmentName(key, default), new SegmentName(key, KeyOwner.Operators)).Count
                    > 0
        );

    private Refusal Ambiguous(UInt128 key, SegmentTag? asked)
    {
        IEnumerable<string> found =
            from tenant in tenants.Values
            let segment = segments.Names.Get(new SegmentName(key, tenant.Number))
            where segment is not null
            select $"{segment.Id} of tenant {tenant.Name}";
        return new Refusal(
            RumError.InvalidArgument,
            $"several tenants have a {asked?.Title ?? $"segment with key {new SegmentKey(key)}"} "
                + $"({string.Join(", ", found.Take(8))}). "
                + "Use that tenant's key, or give rum segment the segment's number."
        );
    }

    private static string NameOf(RestoreRecord restore) =>
        $"the restore of snapshot {restore.Snapshot}, begun "
        + DateTimeOffset
            .FromUnixTimeMilliseconds(restore.TimeMs)
            .ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture)
        + " UTC";
}
