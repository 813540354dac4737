using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>
/// Finds named segments by <see cref="SegmentName"/>. Segments that are being restored are not in it.
/// </summary>
internal sealed class SegmentNames
{
    private readonly Dictionary<UInt128, SegmentRecord> _shared = [];
    private readonly Dictionary<SegmentName, SegmentRecord> _perTenant = [];

    // How many tenants use a key, and the XOR of their numbers, which is the number itself while there is only one.
    private readonly Dictionary<UInt128, (int Count, uint Numbers)> _users = [];

    private readonly SortedSet<(uint Owner, UInt128 Key, ulong Number)> _ordered = [];

    public int Count => _shared.Count + _perTenant.Count;

    /// <summary>The segment with exactly this name.</summary>
    public SegmentRecord? Get(SegmentName name) =>
        name.Tenant.IsTenant ? _perTenant.GetValueOrDefault(name) : _shared.GetValueOrDefault(name.Key);

    /// <summary>
    /// What a key means to a client. A tenant looks in its own namespace and then in the shared one, where it does not
    /// see the operators' segments. Any other client looks in the shared one, and then finds a tenant's segment if only
    /// one tenant uses the key.
    /// </summary>
    public SegmentRecord? Find(UInt128 key, KeyOwner asker)
    {
        if (asker.IsTenant)
            return Get(new SegmentName(key, asker))
                ?? (
                    _shared.GetValueOrDefault(key) is { } it && KeyOwner.OfSegment(it.Id) != KeyOwner.Operators
                        ? it
                        : null
                );
        return _shared.GetValueOrDefault(key)
            ?? (_users.GetValueOrDefault(key) is (1, var only) ? Get(new SegmentName(key, new KeyOwner(only))) : null);
    }

    /// <summary>Whether <see cref="Find"/> finds nothing because several tenants use the key.</summary>
    public bool IsAmbiguous(UInt128 key, KeyOwner asker) =>
        !asker.IsTenant && _users.GetValueOrDefault(key).Count > 1 && !_shared.ContainsKey(key);

    /// <summary>The segments whose place a restored segment takes.</summary>
    public IEnumerable<SegmentRecord> CollidingWith(UInt128 key, KeyOwner owner, SegmentFlags flags)
    {
        if (
            _shared.TryGetValue(key, out SegmentRecord? shared)
            && SegmentName.Collide(owner, flags, KeyOwner.Of(shared.Id.Value), shared.Flags)
        )
            yield return shared;
        if (_perTenant.TryGetValue(new SegmentName(key, owner), out SegmentRecord? own))
            yield return own;
    }

    /// <summary>The numbers of an owner's segments whose keys are above one, in the order of their keys.</summary>
    public IEnumerable<ulong> After(KeyOwner owner, UInt128 key) =>
        _ordered
            .GetViewBetween((owner.Value, key, ulong.MaxValue), (owner.Value, UInt128.MaxValue, ulong.MaxValue))
            .Select(static it => it.Number);

    public bool TryAdd(SegmentRecord segment)
    {
        SegmentName name = segment.Name;
        if (!(name.Tenant.IsTenant ? _perTenant.TryAdd(name, segment) : _shared.TryAdd(name.Key, segment)))
            return false;
        if (name.Tenant.IsTenant)
            CountUser(name, 1);
        return _ordered.Add(PlaceOf(segment));
    }

    public void Remove(SegmentRecord segment)
    {
        _ordered.Remove(PlaceOf(segment));
        if (!segment.Name.Tenant.IsTenant)
            _shared.Remove(segment.Key);
        else if (_perTenant.Remove(segment.Name))
            CountUser(segment.Name, -1);
    }

    private static (uint, UInt128, ulong) PlaceOf(SegmentRecord segment) =>
        (KeyOwner.Of(segment.Id.Value).Value, segment.Key, segment.Id.Value);

    private void CountUser(SegmentName name, int change)
    {
        (int count, uint numbers) = _users.GetValueOrDefault(name.Key);
        if (count + change == 0)
            _users.Remove(name.Key);
        else
            _users[name.Key] = (count + change, numbers ^ name.Tenant.Value);
    }
}
