using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>A segment.</summary>
internal sealed class SegmentRecord
{
    public required SegmentId Id;
    public required UInt128 Key;
    public required byte Copies;
    public required SegmentFlags Flags;

    /// <summary>
    /// The session that it ends with: of anonymous memory, and of a named segment while it is being restored. 0 for
    /// other named ones.
    /// </summary>
    public required SessionId Owner;

    /// <summary>Null if it is anonymous, or older than feature level 2 and not yet opened by its name.</summary>
    public SegmentTag? Tag;

    public ShardId FirstShard;

    public long Size;

    /// <summary>The last token drawn; it is the writer's while there is one.</summary>
    public ulong Token;

    /// <summary>If not 0, all later tokens went to <see cref="OpenToClone"/>, which changes no page.</summary>
    public ulong UnchangedSince;
    public SessionId Writer;

    public SortedSet<ulong> Readers = [];

    /// <summary>
    /// Extents that may hold pages (and are charged, unless sparse): all below the size but those given back.
    /// </summary>
    public ExtentRuns Held = new();

    /// <summary>What of it stands in its tenant's books; null: it isn't there yet.</summary>
    public long? Booked;

    /// <summary>The earlier segment of its name whose saved pages it is about to get; 0 for none.</summary>
    public SegmentId RevertsTo;

    /// <summary>The number under which snapshots have its pages.</summary>
    public SegmentId SavedId => RevertsTo.Value == 0 ? Id : RevertsTo;

    public bool Sparse => (Flags & SegmentFlags.Sparse) != 0;

    public bool FollowsCluster => (Flags & SegmentFlags.FollowsCluster) != 0;

    public bool IsPinned => (Flags & SegmentFlags.Pinned) != 0;

    public bool IsAnonymous => Key == UInt128.Zero;

    /// <inheritdoc cref="VersionFlags.Published"/>
    public bool IsPublished => (Flags & VersionFlags.Published) != 0;

    /// <inheritdoc cref="VersionFlags.Superseded"/>
    public bool IsSuperseded => (Flags & VersionFlags.Superseded) != 0;

    public bool IsBeingRestored => !IsAnonymous && Owner.Value != 0;

    /// <summary>Whether it is found by its key: named, and neither being restored nor superseded.</summary>
    public bool IsNamed => !IsAnonymous && Owner.Value == 0 && !IsSuperseded;

    /// <summary>The readers that have it open by a grant.</summary>
    public IEnumerable<SessionId> Grantees =>
        from reader in Readers
        where !KeyOwner.Of(reader).MayUse(Id)
        select new SessionId(reader);

    public SegmentName Name => SegmentName.Of(Key, KeyOwner.Of(Id.Value), Flags);

    /// <summary>For messages to operators, and to programs that know its key.</summary>
    public string Title => Tag?.Title ?? (IsAnonymous ? $"{Id}" : $"segment {new SegmentKey(Key)}");

    /// <summary>For messages to a session that may only have guessed its number.</summary>
    public string TitleFor(SessionId asker) =>
        (KeyOwner.Of(asker.Value).MaySeeNameOf(Id) ? Tag?.Title : null) ?? $"{Id}";

    public long ChargeOf(long extent, long size) => Sparse ? 0 : SegmentLayout.ChargeOf(extent, size);

    /// <summary>What an extent costs at a new size, beyond what it is charged now.</summary>
    public long AddedChargeOf(long extent, long size) =>
        ChargeOf(extent, size) - (Held.Contains(extent) ? ChargeOf(extent, Size) : 0);
}
