using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>Encodes <see cref="SiloFacts"/> and <see cref="ClusterDetails"/>.</summary>
internal static class DetailsCodec
{
    // Set in the level's byte if the details end with what version 0.4 added.
    private const int FleetFlag = 0x80;

    public static void Write(ref SpanWriter to, SiloFacts facts)
    {
        to.String(facts.Version);
        to.U8((byte)facts.Level);
        to.Bool(facts.Stopping);
        to.I64(facts.SparseBytes);
        to.U64(facts.TenantsDecree);
        to.U8((byte)facts.RootKeys);
        to.I64(facts.StartedMs);
        PlaneCodec.WriteFacts(ref to, facts.Plane);
        to.U8(facts.DpdkLinksDown);
        to.U16(facts.DpdkFallbacks);
        to.U8((byte)facts.OldKeyUsers.Count);
        foreach (string user in facts.OldKeyUsers)
            to.String(user);
    }

    public static SiloFacts ReadFacts(ref SpanReader from)
    {
        var facts = new SiloFacts(from.String(), from.U8())
        {
            Stopping = from.Bool(),
            SparseBytes = from.I64(),
            TenantsDecree = from.U64(),
            RootKeys = from.U8(),
            StartedMs = from.I64(),
            Plane = PlaneCodec.ReadFacts(ref from),
            DpdkLinksDown = from.U8(),
            DpdkFallbacks = from.U16(),
        };
        string[] users = new string[from.UpTo(SiloFacts.OldKeyUsersMax)];
        for (int i = 0; i < users.Length; i++)
            users[i] = from.String();
        if (facts.Version.Length > SiloFacts.VersionMax)
            from.Fail();
        return facts with { OldKeyUsers = users };
    }

    public static void Write(ref SpanWriter to, SiloNews news)
    {
        PlaneCodec.WriteRecord(ref to, news.Plane);
        to.U64(news.TenantsDecree);
        to.U8(
            (byte)(
                news.Reservation is null ? 0
                : news.Reservation.Offer is null ? 1
                : 2
            )
        );
        if (news.Reservation is not { } reservation)
            return;
        to.I64(reservation.Bytes);
        to.U64(reservation.Sequence);
        to.Bool(reservation.IsContended);
        if (reservation.Offer is not null)
            OfferCodec.Write(ref to, reservation.Offer);
    }

    public static SiloNews ReadNews(ref SpanReader from)
    {
        PlaneChoice? plane = PlaneCodec.ReadRecord(ref from);
        return new(from.U64(), ReadReservation(ref from)) { Plane = plane };
    }

    public static void Write(ref SpanWriter to, ClusterDetails details)
    {
        to.U8((byte)(details.Level | (details.Offers is null ? 0 : FleetFlag)));
        to.U32((uint)details.Silos.Count);
        foreach ((SiloId silo, SiloFacts facts) in details.Silos)
        {
            to.U16(silo.Value);
            Write(ref to, facts);
        }
        PlaneCodec.WriteRecord(ref to, details.Plane);
        WriteSilos(ref to, details.Risks.Silos);
        WriteSilos(ref to, details.Risks.Machines);
        to.U32((uint)details.Risks.ColocatedShards);
        to.U8(
            (byte)(
                details.Recovery is null ? 0
                : details.Recovery.SnapshotProblems is null ? 1
                : 2
            )
        );
        if (details.Recovery is not null)
            RecoveryAnswerCodec.WriteStatus(ref to, details.Recovery);
        if (details.Recovery?.SnapshotProblems is { } problems)
            to.Strings(problems);
        if (details.Offers is null)
            return;
        OfferCodec.WriteAll(ref to, details.Offers);
        to.Bool(details.Risks.Racks is not null);
        if (details.Risks.Racks is { } racks)
            WriteSilos(ref to, racks);
        to.U32((uint)details.Slow.Count);
        foreach ((SiloId silo, ushort delayMs) in details.Slow)
        {
            to.U16(silo.Value);
            to.U16(delayMs);
        }
    }

    public static ClusterDetails ReadDetails(ref SpanReader from)
    {
        int level = from.U8();
        var silos = new Dictionary<SiloId, SiloFacts>();
        for (int left = from.Count(5); left > 0; left--)
            silos[new SiloId(from.U16())] = ReadFacts(ref from);
        var details = new ClusterDetails(level & ~FleetFlag)
        {
            Silos = silos,
            Plane = PlaneCodec.ReadRecord(ref from),
            Risks = new LossRisks(ReadSilos(ref from), ReadSilos(ref from), (int)from.U32()),
            Recovery = from.UpTo(2) switch
            {
                0 => null,
                1 => RecoveryAnswerCodec.ReadStatus(ref from),
                _ => RecoveryAnswerCodec.ReadStatus(ref from) with
                {
                    SnapshotProblems = UpkeepCodec.ReadProblems(ref from),
                },
            },
            Offers = (level & FleetFlag) == 0 ? null : OfferCodec.ReadAll(ref from),
        };
        if (details.Offers is null)
            return details;
        LossRisks risks = details.Risks with { Racks = from.Bool() ? ReadSilos(ref from) : null };
        var slow = new Dictionary<SiloId, ushort>();
        for (int left = from.Count(2 + 2); left > 0; left--)
            slow[new SiloId(from.U16())] = from.U16();
        return details with { Risks = risks, Slow = slow };
    }

    private static SparseReservation? ReadReservation(ref SpanReader from) =>
        from.UpTo(2) is > 0 and var form
            ? new(from.I64(), from.U64(), from.Bool()) { Offer = form == 2 ? OfferCodec.Read(ref from) : null }
            : null;

    private static void WriteSilos(ref SpanWriter to, IReadOnlyList<SiloId> silos)
    {
        to.U32((uint)silos.Count);
        foreach (SiloId silo in silos)
            to.U16(silo.Value);
    }

    private static SiloId[] ReadSilos(ref SpanReader from)
    {
        var silos = new SiloId[from.Count(2)];
        for (int i = 0; i < silos.Length; i++)
            silos[i] = new SiloId(from.U16());
        return silos;
    }
}
