using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>The grants, revoked ones included, and the segments that tenants read by them.</summary>
internal sealed class GrantTable(DecreeCounter decrees, TenantTable tenants, SegmentTable segments)
{
    // No name contains this, so the keys have the order of owner, name and reader.
    private const char Separator = '\0';

    private readonly SortedDictionary<string, Grant> _grants = new(StringComparer.Ordinal);

    // All that follows is derived. A reader's key for a grant's address leads to the owner's key for its name.
    private readonly Dictionary<(string Reader, UInt128 Key), (Grant Grant, UInt128 Key)> _addresses = [];
    private readonly HashSet<(string Owner, UInt128 Key, string Reader)> _active = [];
    private readonly Dictionary<string, int> _perOwner = [];

    // Includes every segment that has a grantee among its readers.
    private readonly SortedSet<ulong> _lent = [];

    /// <inheritdoc cref="SiloNews.ReadersDecree"/>
    public ulong ChangedIn { get; private set; }

    public int Count => _grants.Count;

    public IEnumerable<Grant> Values => _grants.Values;

    /// <summary>The segments that grantees have open, oldest first for each owner.</summary>
    public IEnumerable<SegmentRecord> Lent =>
        _lent.Select(number => segments[number]).Where(static it => it.Grantees.Any());

    public int CountOf(string owner) => _perOwner.GetValueOrDefault(owner);

    /// <summary>The recorded grant with the same owner, name and reader.</summary>
    public Grant? Find(Grant like) => _grants.GetValueOrDefault(KeyOf(like));

    /// <summary>The grant whose address has this key, and the segment that it leads to if it holds.</summary>
    public (Grant Grant, SegmentRecord? Segment)? Resolve(UInt128 key, KeyOwner reader) =>
        tenants.Find(reader) is { } it && _addresses.TryGetValue((it.Name, key), out (Grant Grant, UInt128 Key) found)
            ? (found.Grant, found.Grant.IsActive ? FindOwned(found.Grant.Owner, found.Key) : null)
            : null;

    public SegmentRecord? FindOwned(string owner, UInt128 key) =>
        (owner.Length == 0 ? KeyOwner.Operators : tenants.Find(owner)?.Number) is { } number
        && segments.Names.Find(key, number) is { } segment
        && KeyOwner.OfSegment(segment.Id) == number
            ? segment
            : null;

    /// <summary>Whether a grant lets a tenant read a segment, which may be a superseded version.</summary>
    public bool Covers(SegmentRecord segment, KeyOwner reader) =>
        NameOf(KeyOwner.OfSegment(segment.Id)) is { } owner
        && NameOf(reader) is { } name
        && _active.Contains((owner, segment.Key, name));

    /// <summary>As in a <see cref="Grant"/>; null for a number that no tenant has.</summary>
    public string? NameOf(KeyOwner owner) => owner == KeyOwner.Operators ? "" : tenants.Find(owner)?.Name;

    public void Set(Grant grant)
    {
        Remove(grant);
        _grants.Add(KeyOf(grant), grant);
        _perOwner[grant.Owner] = CountOf(grant.Owner) + 1;
        foreach ((UInt128 address, UInt128 key) in Grant.KeysOf(grant.Address).Zip(Grant.KeysOf(grant.Name)))
        {
            _addresses.Add((grant.Reader, address), (grant, key));
            if (grant.IsActive)
                _active.Add((grant.Owner, key, grant.Reader));
        }
        MarkChanged();
    }

    public void Remove(Grant grant)
    {
        if (!_grants.Remove(KeyOf(grant)))
            return;
        _perOwner[grant.Owner]--;
        foreach ((UInt128 address, UInt128 key) in Grant.KeysOf(grant.Address).Zip(Grant.KeysOf(grant.Name)))
        {
            _addresses.Remove((grant.Reader, address));
            _active.Remove((grant.Owner, key, grant.Reader));
        }
    }

    /// <summary>Makes a session a reader by a grant.</summary>
    public void Lend(SegmentRecord segment, SessionId session)
    {
        if (!segment.Readers.Any(reader => KeyOwner.Of(reader) == KeyOwner.Of(session.Value)))
            MarkChanged();
        segment.Readers.Add(session.Value);
        _lent.Add(segment.Id.Value);
    }

    /// <summary>A segment is gone.</summary>
    public void Forget(SegmentRecord segment) => _lent.Remove(segment.Id.Value);

    /// <summary>Makes the silos fetch the readers, and watchers their names.</summary>
    public void MarkChanged() => ChangedIn = decrees.Current;

    public void Write(ref SpanWriter to)
    {
        to.Put([.. Values], TenantCodec.Grants);
        to.U64(ChangedIn);
    }

    public bool Read(ref SpanReader from)
    {
        IReadOnlyList<Grant> grants = from.Get(TenantCodec.Grants);
        if (from.Failed)
            return false;
        foreach (Grant grant in grants)
            Set(grant);
        ChangedIn = from.U64();
        if (Count > 0)
            _lent.UnionWith(segments.Values.Where(static it => it.Grantees.Any()).Select(static it => it.Id.Value));
        return !from.Failed;
    }

    private static string KeyOf(Grant grant) => string.Join(Separator, grant.Owner, grant.Name, grant.Reader);
}
