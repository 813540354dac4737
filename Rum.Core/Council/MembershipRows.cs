namespace Rum.Core.Council;

// Orleans' membership table as the council stores it. The council does not interpret the entries.

/// <summary>One Orleans silo.</summary>
/// <param name="Key">Its Orleans address.</param>
/// <param name="Tag">Its ETag: the random number of the write that made it.</param>
/// <param name="Gateway">The URI at which it accepts clients now; empty for none.</param>
/// <param name="AliveTicks">When it last reported that it is alive. Changes neither tag nor table version.</param>
/// <param name="Entry">Everything else, as its writer encoded it.</param>
internal sealed record MembershipRow(string Key, ulong Tag, string Gateway, long AliveTicks, byte[] Entry)
{
    /// <summary>The most rows of a table.</summary>
    public const int RowsMax = 4096;

    /// <summary>The longest key or gateway, in characters.</summary>
    public const int TextMax = 100;

    /// <summary>The longest entry, in bytes.</summary>
    public const int EntryMax = 3000;
}

/// <summary>A change of the membership table. Only silos may propose one.</summary>
internal closed record MembershipCommand : Command
{
    internal override int RequiredLevel => FeatureLevel.V02;
}

/// <summary>
/// Inserts or replaces a row and raises the table's version by one, or is refused with StaleView and changes nothing.
/// </summary>
/// <param name="Row">The new row.</param>
/// <param name="ReplacedTag">The tag of the row that it replaces; 0: there must be none.</param>
/// <param name="TableVersion">The version that the table must have.</param>
internal sealed record PutMembershipRow(MembershipRow Row, ulong ReplacedTag, int TableVersion) : MembershipCommand;

/// <summary>Sets <see cref="MembershipRow.AliveTicks"/>, if the row exists.</summary>
internal sealed record TouchMembershipRow(string Key, long AliveTicks) : MembershipCommand;

/// <summary>Removes the rows that still have these tags. The table's version stays.</summary>
internal sealed record RemoveMembershipRows(IReadOnlyList<ulong> Tags) : MembershipCommand
{
    /// <summary>So many tags fit into one request.</summary>
    public const int BatchMax = 256;
}

/// <summary>Reads the whole table. Answered by <see cref="MembershipAnswer"/>.</summary>
internal sealed record ReadMembership : CouncilRequest;

/// <summary>The table's version and its rows, ordered by key.</summary>
internal sealed record MembershipAnswer(ulong Decree, ulong ViewDecree, int Version, IReadOnlyList<MembershipRow> Rows)
    : CouncilAnswer(RumError.None, "", Decree, ViewDecree);

/// <summary>Lists the gateways of the table's active silos. Answered by <see cref="GatewaysAnswer"/>.</summary>
internal sealed record ListGateways : CouncilRequest;

/// <summary>The gateways' URIs.</summary>
internal sealed record GatewaysAnswer(ulong Decree, ulong ViewDecree, IReadOnlyList<string> Gateways)
    : CouncilAnswer(RumError.None, "", Decree, ViewDecree);
