using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>Encodes the control plane's record and facts, and the rows of Orleans' membership table.</summary>
internal static class PlaneCodec
{
    private const int RowBytesMin = 22;

    public static void Write(ref SpanWriter to, PlaneChoice choice)
    {
        to.Bool(choice.Orleans);
        to.U8((byte)choice.Provider);
    }

    /// <summary>Reads a choice that a cluster can record.</summary>
    public static PlaneChoice ReadChoice(ref SpanReader from) => ReadChoice(ref from, MembershipProvider.AdoNet);

    public static void WriteRecord(ref SpanWriter to, PlaneChoice? record)
    {
        to.Bool(record is not null);
        if (record is not null)
            Write(ref to, record);
    }

    public static PlaneChoice? ReadRecord(ref SpanReader from) => from.Bool() ? ReadChoice(ref from) : null;

    public static void WriteFacts(ref SpanWriter to, PlaneFacts? facts)
    {
        to.Bool(facts is not null);
        if (facts is null)
            return;
        Write(ref to, facts.Running);
        to.Bool(facts.PlaneIsFixed);
        to.Bool(facts.ProviderIsFixed);
        to.Bool(facts.HasConnection);
        to.U32((uint)facts.ActiveSilos);
        to.String(facts.Trouble);
    }

    public static PlaneFacts? ReadFacts(ref SpanReader from) =>
        from.Bool()
            ? new PlaneFacts(ReadChoice(ref from, MembershipProvider.Application))
            {
                PlaneIsFixed = from.Bool(),
                ProviderIsFixed = from.Bool(),
                HasConnection = from.Bool(),
                ActiveSilos = (int)from.U32(),
                Trouble = ReadText(ref from, PlaneFacts.TroubleMax),
            }
            : null;

    public static void Write(ref SpanWriter to, MembershipRow row)
    {
        to.String(row.Key);
        to.U64(row.Tag);
        to.String(row.Gateway);
        to.I64(row.AliveTicks);
        to.Bytes(row.Entry);
    }

    public static MembershipRow ReadRow(ref SpanReader from)
    {
        var row = new MembershipRow(
            ReadKey(ref from),
            from.U64(),
            ReadKey(ref from),
            from.I64(),
            from.Bytes().ToArray()
        );
        if (row.Tag == 0 || row.Entry.Length > MembershipRow.EntryMax)
            from.Fail();
        return row;
    }

    public static string ReadKey(ref SpanReader from) => ReadText(ref from, MembershipRow.TextMax);

    public static void WriteRows(ref SpanWriter to, IReadOnlyCollection<MembershipRow> rows)
    {
        to.U32((uint)rows.Count);
        foreach (MembershipRow row in rows)
            Write(ref to, row);
    }

    public static MembershipRow[] ReadRows(ref SpanReader from)
    {
        var rows = new MembershipRow[from.Count(RowBytesMin)];
        for (int i = 0; i < rows.Length; i++)
            rows[i] = ReadRow(ref from);
        return rows;
    }

    public static string[] ReadGateways(ref SpanReader from)
    {
        string[] gateways = new string[from.Count(sizeof(ushort))];
        for (int i = 0; i < gateways.Length; i++)
            gateways[i] = ReadKey(ref from);
        return gateways;
    }

    private static PlaneChoice ReadChoice(ref SpanReader from, MembershipProvider last) =>
        new(from.Bool(), (MembershipProvider)from.UpTo((byte)last));

    private static string ReadText(ref SpanReader from, int max)
    {
        string text = from.String();
        if (text.Length > max)
            from.Fail();
        return text;
    }
}
