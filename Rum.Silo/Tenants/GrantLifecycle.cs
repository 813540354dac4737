using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.StateMachine;

/// <summary>Grants and revokes names, and takes from grantees what they may no longer read.</summary>
internal sealed class GrantLifecycle(
    DecreeCounter decrees,
    SegmentTable segments,
    GrantTable grants,
    TenantQuotas quotas,
    SegmentLifecycle segmentLifecycle
)
{
    /// <summary>The most grants of an owner, and of a cluster. A revoked one counts until it is replaced.</summary>
    public const int PerOwnerMax = 4096,
        Max = 8 * PerOwnerMax;

    public Result Execute(SetGrant set)
    {
        if (grants.NameOf(set.Owner) is not { } owner)
            return decrees.Refuse(RumError.NotFound, "there is no such tenant; rum tenant list shows all.");
        var wanted = new Grant(owner, set.Name, set.Reader);
        if (Check(wanted) is { } invalid)
            return decrees.Refuse(RumError.InvalidArgument, invalid);
        Grant? known = grants.Find(wanted);
        if (known?.IsActive == set.On)
            return decrees.Done();
        if (known is null && !set.On)
            return decrees.Refuse(
                RumError.NotFound,
                $"'{UserText.Printable(set.Name)}' was not granted to {set.Reader}; rum grants lists all grants."
            );
        if (set.On && (CheckOwned(wanted, set.Owner) ?? (known is null ? MakePlace(owner) : null)) is { } wrong)
            return decrees.Refuse(wrong);
        grants.Set(wanted with { Changes = (known?.Changes ?? 0) + 1 });
        return set.On ? decrees.Done() : Enforce();
    }

    public Result Execute(ImportGrants import)
    {
        foreach (Grant saved in import.Grants)
        {
            // At a limit, a grant that is unknown here may be one whose revocation was forgotten.
            bool applies = grants.Find(saved) is { } known
                ? !saved.IsActive && saved.Changes > known.Changes
                : !IsFull(saved.Owner);
            if (applies)
                grants.Set(saved);
        }
        return Enforce();
    }

    /// <summary>Takes segments from the readers whom no grant covers any more.</summary>
    public Result Enforce()
    {
        foreach (SegmentRecord segment in grants.Lent.ToArray())
        {
            foreach (SessionId reader in segment.Grantees.ToArray())
                if (!grants.Covers(segment, KeyOwner.Of(reader.Value)))
                    segmentLifecycle.Take(segment, reader);
        }
        if (grants.Count > 0)
            grants.MarkChanged();
        return decrees.Done();
    }

    /// <summary>
    /// Frees the oldest superseded versions that only grantees keep, if the owner's quota then allows a command.
    /// </summary>
    public bool TryMakeWayFor(Command command)
    {
        KeyOwner owner = TenantQuotas.PayerOf(command);
        (long bytes, _, long count) = quotas.ExcessOf(command);
        List<SegmentRecord> versions = [];
        foreach (SegmentRecord it in grants.Lent.TakeWhile(_ => bytes > 0 || count > 0))
        {
            if (KeyOwner.Of(it.Id.Value) != owner || !it.IsSuperseded || it.Grantees.Count() < it.Readers.Count)
                continue;
            versions.Add(it);
            (bytes, count) = (bytes - (it.Booked ?? 0), count - 1);
        }
        if (versions.Count == 0 || bytes > 0 || count > 0)
            return false;
        versions.ForEach(segmentLifecycle.TakeFromGrantees);
        return true;
    }

    /// <summary>
    /// The leader's refusal of a new name that looks like a grant's address, and would hide that grant. The state
    /// machine accepts it, because the log of an earlier release may hold one.
    /// </summary>
    public Result? Objection(Command command) =>
        command is not (Open or RestoreSegment)
        && (
            Grant.IsAddress(command.Tag?.Name)
            || grants.Resolve(command.TaggedKey, KeyOwner.Of(command.Speaker.Value)) is not null
        )
        && segments.Names.Find(command.TaggedKey, KeyOwner.Of(command.Speaker.Value)) is null
            ? decrees.Refuse(
                RumError.Forbidden,
                $"{command.Tag?.Title ?? "it"} cannot be created or changed: a name that begins with {Grant.Prefix} "
                    + "refers to another owner's data. Open it read-only after the owner has granted it."
            )
            : null;

    /// <summary>A tenant sees the grants that it has made or received.</summary>
    public GrantsAnswer List(ListGrants list)
    {
        string? asker = list.Asker is { } tenant ? grants.NameOf(tenant) : null;
        Grant[] found =
        [
            .. grants
                .Values.Where(it => it.IsActive && (list.Asker is null || it.Owner == asker || it.Reader == asker))
                .Skip(list.Skip)
                .Take(CouncilLimits.ListMax),
        ];
        return new(decrees.Current, decrees.ViewDecree, found, More: found.Length == CouncilLimits.ListMax);
    }

    public ReadersAnswer ListReaders()
    {
        IEnumerable<GrantedRead> reads =
            from segment in grants.Lent
            from reader in segment.Grantees
            select new GrantedRead(KeyOwner.Of(reader.Value), segment.Id);
        return new(decrees.Current, decrees.ViewDecree, grants.ChangedIn, [.. reads.Distinct()]);
    }

    private static string? Check(Grant grant) =>
        !grant.IsSound ? Grant.Expected
        : grant.Owner == grant.Reader ? $"tenant {grant.Owner} needs no grant for its own data; name another tenant."
        : Grant.IsAddress(grant.Name)
            ? $"only its owner grants or revokes a name, without {Grant.Prefix}OWNER/. Nothing was changed."
        : null;

    private bool IsFull(string owner) => grants.CountOf(owner) >= PerOwnerMax || grants.Count >= Max;

    private Refusal? CheckOwned(Grant grant, KeyOwner owner)
    {
        UInt128[] keys = Grant.KeysOf(grant.Name);
        if (keys.Any(key => grants.FindOwned(grant.Owner, key) is not null))
            return null;
        string name = UserText.Printable(grant.Name);
        return keys.Any(key => segments.Names.Find(key, owner) is { } it && KeyOwner.OfSegment(it.Id).IsSilos)
            ? new Refusal(RumError.InvalidArgument, $"'{name}' has no owner, so every tenant may use it already.")
            : new Refusal(
                RumError.NotFound,
                $"{(owner.IsTenant ? $"tenant {grant.Owner} has" : "the operators have")} no segment or directory "
                    + $"'{name}'. Create or publish it first; a map cannot be granted."
                    + (owner.IsTenant ? "" : " For a tenant's data, give rum grant the option --owner.")
            );
    }

    private Refusal? MakePlace(string owner)
    {
        if (!IsFull(owner))
            return null;
        if (grants.Values.FirstOrDefault(it => it.Owner == owner && !it.IsActive) is not { } revoked)
            return new Refusal(
                RumError.InvalidArgument,
                $"an owner can have {PerOwnerMax} grants, and a cluster {Max}. Revoke one first."
            );
        grants.Remove(revoked);
        return null;
    }
}
