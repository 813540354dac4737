using System.Text;
using Rum.Core.Keys;

namespace Rum.Core.Council;

/// <summary>
/// An owner lets a tenant read whatever a name refers to. Both are known by their names, which outlast a restore into
/// another cluster. A revoked grant is kept, so that no restore brings it back.
/// </summary>
/// <param name="Owner">A tenant's name; empty for the operators.</param>
/// <param name="Changes">How often it was granted or revoked; odd while it holds.</param>
internal sealed record Grant(string Owner, string Name, string Reader, uint Changes = 1)
{
    /// <summary>How the names begin by which readers open granted data.</summary>
    public const string Prefix = "rum://";

    public static readonly string Expected =
        $"a grant needs a name of 1 to {SegmentTag.NameBytesMax} bytes, and a tenant's name as in its key: "
        + $"1 to {KeyOwner.NameMax} letters, digits, '-', '_' and '.'.";

    public bool IsActive => Changes % 2 == 1;

    public bool IsSound =>
        (Owner.Length == 0 || IsTenantName(Owner))
        && IsTenantName(Reader)
        && SegmentTag.Of(Name, default).Name.Length > 0;

    /// <summary>The name by which the reader opens it.</summary>
    public string Address => $"{Prefix}{Owner}/{Name}";

    /// <summary>The keys of the segment and of the directory of files that a name may mean.</summary>
    public static UInt128[] KeysOf(string name) =>
        [SegmentKey.FromName(name).Value, SegmentKey.FromDirectory(name).Value];

    public static bool IsAddress(string? name) => name?.StartsWith(Prefix, StringComparison.Ordinal) == true;

    /// <summary>Ends the sentence that says that a name does not exist.</summary>
    public static string WhyMissing(string? name) =>
        IsAddress(name)
            ? ", or its owner has not granted it to this tenant (rum grants). "
                + "The owner and operators use the plain name."
            : ".";

    public static bool IsTenantName(string name) => KeyCard.IsName(Encoding.UTF8.GetBytes(name));
}

/// <summary>Grants a name, or revokes that. It needs no session.</summary>
internal sealed record SetGrant(SessionId Session, string Name, string Reader, bool On) : Command
{
    /// <summary>Whose name it is. The silo that receives a tenant's command sets it.</summary>
    public KeyOwner Owner { get; init; } = KeyOwner.Operators;

    /// <inheritdoc/>
    public override SessionId Speaker => Session;

    internal override int RequiredLevel => FeatureLevel.V05;
}

/// <summary>Merges a snapshot's grants into the cluster. It undoes no revocation.</summary>
internal sealed record ImportGrants(IReadOnlyList<Grant> Grants) : Command
{
    /// <summary>So many fit into a request.</summary>
    public const int GrantsMax = 12;

    internal override int RequiredLevel => FeatureLevel.V05;
}

/// <summary>Asks for the grants that hold, except the first so many. Answered by <see cref="GrantsAnswer"/>.</summary>
internal sealed record ListGrants(int Skip) : CouncilRequest;

internal sealed record GrantsAnswer(ulong Decree, ulong ViewDecree, IReadOnlyList<Grant> Grants, bool More)
    : CouncilAnswer(RumError.None, "", Decree, ViewDecree);

/// <summary>A segment that a tenant has open by a grant.</summary>
internal readonly record struct GrantedRead(KeyOwner Reader, SegmentId Segment);

/// <summary>A silo asks whose reads it serves besides the owners'. Answered by <see cref="ReadersAnswer"/>.</summary>
internal sealed record GetReaders : CouncilRequest;

/// <param name="ChangedIn">See <see cref="SiloNews.ReadersDecree"/>.</param>
internal sealed record ReadersAnswer(ulong Decree, ulong ViewDecree, ulong ChangedIn, IReadOnlyList<GrantedRead> Reads)
    : CouncilAnswer(RumError.None, "", Decree, ViewDecree);
