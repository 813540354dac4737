namespace Rum.Core;

/// <summary>
/// By whose key a request came; what it may do follows. A tenant's number stands in the numbers of its sessions and
/// segments, from bit <see cref="Shift"/> on: so a silo sees in every frame whose they are, though it knows neither.
/// The operators' segments have the bit below it. All others have no owner, and every tenant may use them.
/// </summary>
/// <param name="Value">0: silos, and who comes by a way that asks for no key.</param>
internal readonly record struct KeyOwner(uint Value)
{
    /// <summary>Where a tenant's number begins.</summary>
    public const int Shift = 40;

    /// <summary>The bits of the numbers that the council counts: half a trillion.</summary>
    public const int CountBits = Shift - 1;

    /// <summary>The longest name of a tenant.</summary>
    public const int NameMax = 32;

    private const uint TenantMax = (1 << 23) - 1;
    private const ulong OfOperators = 1UL << CountBits;

    /// <summary>Who may do everything but speak as a silo.</summary>
    public static KeyOwner Operators => new(uint.MaxValue);

    /// <summary>Whether these are silos, or as good as.</summary>
    public bool IsSilos => Value == 0;

    /// <summary>Whether this is a tenant, and not silos or operators.</summary>
    public bool IsTenant => Value is > 0 and <= TenantMax;

    /// <summary>
    /// The hash of a name: the number that 0.1 gave its tenant, and that the council gives it unless another name has
    /// that number already.
    /// </summary>
    public static KeyOwner OfTenant(ReadOnlySpan<byte> name)
    {
        // FNV-1a. It stands in the numbers of what is stored, so it stays as it is.
        ulong hash = 0xCBF29CE484222325;
        foreach (byte letter in name)
            hash = (hash ^ letter) * 0x100000001B3;
        hash ^= hash >> 32;
        return new KeyOwner(1 + (uint)(hash % TenantMax));
    }

    /// <summary>The next tenant number; the first follows the last.</summary>
    internal KeyOwner Next => new(1 + (Value % TenantMax));

    /// <summary>Which tenant's session or segment that is; silos' where it is no tenant's.</summary>
    public static KeyOwner Of(ulong number) => new((uint)(number >> Shift));

    /// <summary>As <see cref="Of"/>, but <see cref="Operators"/> for a segment of theirs.</summary>
    public static KeyOwner OfSegment(SegmentId segment) =>
        segment.Value >> CountBits == 1 ? Operators : Of(segment.Value);

    /// <summary>A number of the council's count as that of a session of this owner.</summary>
    public ulong Mark(ulong counted) => IsTenant ? ((ulong)Value << Shift) | counted : counted;

    /// <summary>The same for a segment.</summary>
    public SegmentId MarkSegment(ulong counted) => new(this == Operators ? OfOperators | counted : Mark(counted));

    /// <summary>The council's count in a session's or segment's number.</summary>
    public static ulong Counted(ulong number) => number & (OfOperators - 1);

    /// <summary>Whether it may speak for a session.</summary>
    public bool MaySpeakFor(SessionId session) => !IsTenant || Of(session.Value) == this;

    /// <summary>A tenant may use segments without an owner, but is not told their names.</summary>
    internal bool MaySeeNameOf(SegmentId segment) => !IsTenant || Of(segment.Value) == this;

    /// <summary>Whether it may use a segment.</summary>
    public bool MayUse(SegmentId segment) =>
        !IsTenant || OfSegment(segment) is { Value: var owner } && (owner == 0 || owner == Value);
}
