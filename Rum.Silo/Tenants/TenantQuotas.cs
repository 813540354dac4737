using System.Text;
using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>What tenants have, and may have. Who belongs to nobody has no quota.</summary>
internal sealed class TenantQuotas(
    DecreeCounter decrees,
    TenantTable bindings,
    SegmentTable segments,
    SessionTable sessions,
    SegmentPlacement placement
)
{
    // By number, so that equal states are equal bytes. Names and limits are state; what somebody has follows from
    // sessions and segments.
    private readonly SortedDictionary<uint, TenantRecord> _tenants = [];

    /// <summary>Whether there are quotas to speak of: only then they are in the state's bytes.</summary>
    public bool HasQuotas => _tenants.Values.Any(static tenant => tenant.Limits != Quota.Unlimited);

    /// <summary>
    /// Whether a command is refused because its tenant has what it may have, and not for want of room.
    /// </summary>
    public bool IsOverQuota(Command command) => Check(command) is not null;

    /// <summary>By whose quota a command is judged.</summary>
    public static KeyOwner PayerOf(Command command) =>
        command is OpenSession open ? open.Owner : KeyOwner.Of(command.Speaker.Value);

    /// <summary>Whether a number has sessions, segments or a quota.</summary>
    public bool IsInUse(KeyOwner owner) => _tenants.ContainsKey(owner.Value);

    public Quota LimitsOf(KeyOwner owner) => _tenants.GetValueOrDefault(owner.Value)?.Limits ?? Quota.Unlimited;

    public Quota UseOf(KeyOwner owner) => _tenants.GetValueOrDefault(owner.Value)?.Used ?? default;

    /// <summary>The part of <see cref="Tenants"/> that is about one tenant.</summary>
    public IReadOnlyList<TenantStatus> StatusOf(KeyOwner owner) =>
        _tenants.GetValueOrDefault(owner.Value) is { } it && it.Limits != Quota.Unlimited
            ? [new TenantStatus(it.Name, it.Limits, it.Used)]
            : [];

    /// <summary>By how much a command exceeds its tenant's bytes and segments; 0 or less where it does not.</summary>
    public Quota ExcessOf(Command command)
    {
        (Quota limits, Quota used, Quota more) = (
            LimitsOf(PayerOf(command)),
            UseOf(PayerOf(command)),
            GrowthBy(command)
        );
        return new(
            more.Bytes > 0 ? used.Bytes + more.Bytes - limits.Bytes : 0,
            0,
            more.Segments > 0 ? used.Segments + more.Segments - limits.Segments : 0
        );
    }

    public Result Set(string name, KeyOwner owner, Quota limits)
    {
        TenantRecord tenant = TenantOf(owner);
        if (tenant.Name.Length > 0 && tenant.Name != name && limits != Quota.Unlimited)
            return decrees.Refuse(
                RumError.InvalidArgument,
                $"tenants {name} and {tenant.Name} share one number until every silo runs RUM 0.2, "
                    + $"and {tenant.Name} already has a quota."
            );
        (tenant.Name, tenant.Limits) = (limits == Quota.Unlimited ? "" : name, limits);
        ForgetIfIdle(owner);
        return decrees.Done();
    }

    public IReadOnlyList<TenantStatus> Tenants() =>
        [
            .. _tenants
                .Values.Where(static tenant => tenant.Limits != Quota.Unlimited)
                .Select(static tenant => new TenantStatus(tenant.Name, tenant.Limits, tenant.Used)),
        ];

    /// <summary>Why a tenant doesn't get what it asks for.</summary>
    public Refusal? Check(Command command)
    {
        if (!_tenants.TryGetValue(PayerOf(command).Value, out TenantRecord? tenant) || tenant.Limits == Quota.Unlimited)
            return null;
        Quota more = GrowthBy(command),
            used = tenant.Used,
            limits = tenant.Limits;
        if (more.Sessions > 0 && used.Sessions + more.Sessions > limits.Sessions)
            return new Refusal(
                RumError.OutOfMemory,
                $"tenant {tenant.Name} has {used.Sessions} sessions, and its quota is {limits.Sessions}. "
                    + "End one, or have an operator raise the quota (rum tenant quota)."
            );
        if (more.Segments > 0 && used.Segments + more.Segments > limits.Segments)
            return new Refusal(
                RumError.OutOfMemory,
                $"tenant {tenant.Name} has {used.Segments} segments, and its quota is {limits.Segments}. "
                    + "Free one, or have an operator raise the quota (rum tenant quota)."
            );
        if (more.Bytes <= 0 || limits.Bytes == Quota.None || used.Bytes + more.Bytes <= limits.Bytes)
            return null;
        return new Refusal(
            RumError.OutOfMemory,
            $"tenant {tenant.Name} has a quota of {ByteText.Format(limits.Bytes)}, "
                + $"uses {ByteText.Format(used.Bytes)} and requests {ByteText.Format(more.Bytes)} more. "
                + "Free memory, or have an operator raise the quota (rum tenant quota)."
        );
    }

    /// <summary>Why a tenant's segments cannot have so many copies.</summary>
    public Refusal? CheckCopies(KeyOwner owner, IEnumerable<SegmentRecord> its, int copies)
    {
        if (!_tenants.TryGetValue(owner.Value, out TenantRecord? tenant) || tenant.Limits.Bytes == Quota.None)
            return null;
        long more = its.Sum(it => BytesOf(it) / it.Copies * (copies - it.Copies));
        if (more <= 0 || tenant.Used.Bytes + more <= tenant.Limits.Bytes)
            return null;
        return new Refusal(
            RumError.OutOfMemory,
            $"tenant {tenant.Name} has a quota of {ByteText.Format(tenant.Limits.Bytes)}, uses "
                + $"{ByteText.Format(tenant.Used.Bytes)} and needs {ByteText.Format(more)} more for {copies} copies. "
                + "Free memory, or have an operator raise the quota."
        );
    }

    /// <summary>Has a tenant's books say what a segment takes, after every change to it.</summary>
    public void Book(SegmentRecord segment, bool freed = false)
    {
        if (KeyOwner.Of(segment.Id.Value) is not { IsTenant: true } owner)
            return;
        long bytes = freed ? 0 : BytesOf(segment);
        TenantRecord tenant = TenantOf(owner);
        tenant.Used = tenant.Used with
        {
            Bytes = tenant.Used.Bytes + bytes - (segment.Booked ?? 0),
            Segments =
                tenant.Used.Segments
                + (
                    freed ? -1
                    : segment.Booked is null ? 1
                    : 0
                ),
        };
        segment.Booked = bytes;
        if (freed)
            ForgetIfIdle(owner);
    }

    public void Book(SessionId session, int change)
    {
        if (KeyOwner.Of(session.Value) is not { IsTenant: true } owner)
            return;
        TenantRecord tenant = TenantOf(owner);
        tenant.Used = tenant.Used with { Sessions = tenant.Used.Sessions + change };
        if (change < 0)
            ForgetIfIdle(owner);
    }

    /// <summary>Books sessions and segments that were just read.</summary>
    public void Recount()
    {
        foreach (SessionId session in sessions.Ids)
            Book(session, 1);
        foreach (SegmentRecord segment in segments.Values)
            Book(segment);
    }

    public void Verify()
    {
        foreach ((uint owner, TenantRecord tenant) in _tenants)
        {
            SegmentRecord[] its = [.. segments.Values.Where(segment => KeyOwner.Of(segment.Id.Value).Value == owner)];
            int open = sessions.Ids.Count(session => KeyOwner.Of(session.Value).Value == owner);
            Invariant.Check(tenant.Used == new Quota(its.Sum(BytesOf), open, its.Length));
        }
    }

    public void Write(ref SpanWriter to)
    {
        TenantRecord[] limited = [.. _tenants.Values.Where(static tenant => tenant.Limits != Quota.Unlimited)];
        to.U32((uint)limited.Length);
        foreach (TenantRecord tenant in limited)
        {
            to.String(tenant.Name);
            to.Put(tenant.Limits, Shapes.Limits);
        }
    }

    public bool Read(ref SpanReader from)
    {
        int count = from.Count(2 + (3 * 8));
        for (int i = 0; i < count; i++)
        {
            string name = from.String();
            Quota limits = from.Get(Shapes.Limits);
            if (from.Failed || name.Length == 0)
                return false;
            TenantRecord tenant = TenantOf(
                bindings.Find(name)?.Number ?? KeyOwner.OfTenant(Encoding.UTF8.GetBytes(name))
            );
            if (tenant.Name.Length > 0)
                return false;
            (tenant.Name, tenant.Limits) = (name, limits);
        }
        return !from.Failed;
    }

    /// <summary>
    /// What a tenant has more after a command; nothing where the command is refused for other reasons.
    /// </summary>
    private Quota GrowthBy(Command command)
    {
        switch (command)
        {
            case OpenSession:
                return new Quota(0, 1, 0);
            case Allocate allocate when CouncilLimits.CheckSize(allocate.Size) is null:
                SegmentRecord made = placement.NewSegment(allocate, default, default);
                return new Quota(BytesOf(made, [(0, Layout.ExtentsFor(allocate.Size))], allocate.Size), 0, 1);
            case BeginClone begin when segments.TryGetValue(begin.Source.Value, out SegmentRecord? source):
                SegmentRecord clone = placement.NewClone(source, begin.Session);
                return new Quota(BytesOf(clone, [(0, Layout.ExtentsFor(source.Size))], source.Size), 0, 1);
            case Resize resize
                when CouncilLimits.CheckSize(resize.Size) is null
                    && segments.TryGetValue(resize.Segment.Value, out SegmentRecord? segment):
                return new Quota(
                    BytesOf(
                        segment,
                        [(Layout.ExtentOfPage(Layout.PagesFor(segment.Size)), Layout.ExtentsFor(resize.Size))],
                        resize.Size
                    ),
                    0,
                    0
                );
            case ChargeExtents { Charged: true } charge
                when segments.TryGetValue(charge.Segment.Value, out SegmentRecord? segment):
                return new Quota(
                    BytesOf(
                        segment,
                        segment.Held.Within(charge.FirstExtent, charge.FirstExtent + charge.Count, present: false),
                        segment.Size
                    ),
                    0,
                    0
                );
            default:
                return default;
        }
    }

    /// <summary>
    /// What extents take at a size of their segment beyond what they take now, each copy counted. Of a sparse segment
    /// nobody here knows what is written, so that its size counts.
    /// </summary>
    private static long BytesOf(SegmentRecord segment, List<(long First, long End)> ranges, long size)
    {
        if (segment.Sparse)
            return (size - segment.Size) * segment.Copies;
        long bytes = 0;
        foreach ((long first, long end) in ranges)
        {
            // Only the last extent below the size can be charged in part, and only the first may be held already.
            if (first >= end)
                continue;
            bytes +=
                ((end - first - 1) << Layout.ExtentShift)
                + segment.ChargeOf(end - 1, size)
                - (segment.Held.Contains(first) ? segment.ChargeOf(first, segment.Size) : 0);
        }
        return bytes * segment.Copies;
    }

    /// <summary>What counts of a segment.</summary>
    private static long BytesOf(SegmentRecord segment) =>
        (segment.Sparse ? segment.Size : SegmentTable.Info(segment).Charged) * segment.Copies;

    private TenantRecord TenantOf(KeyOwner owner)
    {
        if (!_tenants.TryGetValue(owner.Value, out TenantRecord? tenant))
            _tenants.Add(owner.Value, tenant = new TenantRecord());
        return tenant;
    }

    // Anybody with a root key can make as many tenants as he likes.
    private void ForgetIfIdle(KeyOwner owner)
    {
        if (
            _tenants[owner.Value] is { Used: { Bytes: 0, Sessions: 0, Segments: 0 }, Limits: var limits }
            && limits == Quota.Unlimited
        )
            _tenants.Remove(owner.Value);
    }
}
