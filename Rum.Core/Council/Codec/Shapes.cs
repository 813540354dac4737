using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>
/// The layouts of the parts of messages. Logs, checkpoints and snapshots store many of them, so none ever changes.
/// </summary>
internal static class Shapes
{
    // Sums of such sizes cannot overflow.
    private const long SizeMax = 1L << 52;

    private const byte RacksBit = 0x80;

    public static Shape<ulong> Number => (ref f, it) => f.Of(it);

    public static Shape<long> Count => (ref f, it) => f.Count(it);

    public static Shape<string> AnyText => (ref f, it) => f.Of(it);

    public static Shape<SiloId> SiloNumber => (ref f, it) => f.Of(it);

    public static Shape<ShardId> ShardNumber => (ref f, it) => f.Of(it);

    public static Shape<KeyOwner> TenantNumber => (ref f, it) => f.Of(it);

    public static Shape<RequestId> RequestNumber =>
        (ref f, it) => new(f.Of(it.Session), f.Of(it.Slot), f.Of(it.Counter));

    public static Shape<SiloLife> Life => (ref f, it) => new(f.Of(it.Silo), f.Of(it.Incarnation));

    public static Shape<(ShardId Shard, uint Epoch)> ShardEpoch => (ref f, it) => (f.Of(it.Shard), f.Of(it.Epoch));

    public static Shape<(ShardId Shard, long Bytes)> ShardSize => (ref f, it) => (f.Of(it.Shard), f.Of(it.Bytes, Size));

    public static Shape<(SiloId Silo, long Bytes)> SiloSize => (ref f, it) => (f.Of(it.Silo), f.Of(it.Bytes, Size));

    public static Shape<SiloSet> Places =>
        (ref f, it) =>
        {
            Span<SiloId> silos = stackalloc SiloId[f.Byte(it.Count, SiloSet.Max)];
            for (int i = 0; i < silos.Length; i++)
                silos[i] = f.Of(f.IsReading ? default : it[i]);
            SiloSet set = SiloSet.Of(silos);
            f.Require(set.Count == silos.Length && set.IsSound);
            return set;
        };

    public static Shape<Configure> CopiesRule =>
        (ref f, it) =>
        {
            byte packed = f.Byte(it?.Copies | (it?.AcrossRacks == true ? RacksBit : 0));
            return new((byte)(packed & ~RacksBit), (packed & RacksBit) != 0);
        };

    public static Shape<SecurityRule> ChosenSecurity =>
        (ref f, it) => f.Check(f.UpTo(it, SecurityRule.Require), static rule => rule != SecurityRule.AsStarted);

    public static Shape<Quota> Limits =>
        (ref f, it) =>
            f.Check(new Quota(f.Of(it.Bytes), f.Of(it.Sessions), f.Of(it.Segments)), static quota => quota.IsSound);

    public static Shape<Drop> PendingDrop =>
        (ref f, it) =>
            f.Check(
                new Drop(
                    f.Of(it.Sequence),
                    f.Of(it.Segment),
                    f.Of(it.FirstPage),
                    f.Of(it.PageCount),
                    f.Of(it.Freed),
                    f.Of(it.Bytes)
                ),
                static drop =>
                    drop is { FirstPage: >= 0, PageCount: >= 0, Bytes: >= 0 }
                    && drop.FirstPage <= long.MaxValue - drop.PageCount
            );

    public static Shape<(SiloId Silo, SiloOffer Offer)> OfferOfSilo =>
        (ref f, it) => (f.Of(it.Silo), f.Of(it.Offer, Offer));

    public static Shape<PlaneChoice> RecordedPlane =>
        (ref f, it) => new(f.Of(it?.Orleans), f.UpTo(it?.Provider, MembershipProvider.AdoNet));

    public static Shape<PlaneChoice?> PlaneRecord => (ref f, it) => f.Optional(it, RecordedPlane);

    public static Shape<string> OrleansText => (ref f, it) => f.Text(it, MembershipRow.TextMax);

    public static Shape<MembershipRow> OrleansRow =>
        (ref f, it) =>
            f.Check(
                new MembershipRow(
                    f.Of(it?.Key, OrleansText),
                    f.Of(it?.Tag),
                    f.Of(it?.Gateway, OrleansText),
                    f.Of(it?.AliveTicks),
                    f.ShortBytes(it?.Entry)
                ),
                static row => row is { Tag: not 0, Entry.Length: <= MembershipRow.EntryMax }
            );

    public static Shape<ClockReading> Clock =>
        (ref f, it) => new(f.Of(it.WallMs), f.Of(it.ClusterMs), f.Of(it.UptimeMs));

    public static Shape<ViewAnswer> ViewOrChange =>
        (ref f, it) =>
            f.Byte(
                it?.View is not null ? 1
                    : it?.Change is not null ? 2
                    : 0,
                max: 2
            ) switch
            {
                0 => new(0, "", 0, 0, null),
                1 => new(0, "", 0, 0, f.Of(it?.View, ViewCodec.ViewShape)),
                _ => new(0, "", 0, 0, null) { Change = f.Of(it?.Change, ViewCodec.ChangeShape) },
            };

    public static Shape<SiloHeartbeatAnswer> SiloDuties =>
        (ref f, it) =>
            new(0, "", 0, 0, 0)
            {
                News = f.Of(it?.News, News),
                LastDrop = f.Of(it?.LastDrop),
                SnapshotsDecree = f.Of(it?.SnapshotsDecree),
                Charged = f.Of(it?.Charged),
                Security = f.HasTail(it?.Security != SecurityRule.AsStarted)
                    ? f.Of(it?.Security, ChosenSecurity)
                    : default,
            };

    private static Shape<long> Size => (ref f, it) => f.Check(f.Of(it), static bytes => bytes is >= 0 and <= SizeMax);

    private static Shape<SiloOffer> Offer =>
        (ref f, it) =>
            f.Check(new SiloOffer(f.Of(it?.Limit), f.Of(it?.Spare), f.Of(it?.IsStuck)), static offer =>
                offer is { Limit: >= 0, Spare: >= 0 }
            );

    private static Shape<SiloNews> News =>
        (ref f, it) =>
        {
            const int WithOffer = 2;
            (PlaneChoice? plane, ulong tenants) = (f.Of(it?.Plane, PlaneRecord), f.Of(it?.TenantsDecree));
            f.Require(f.Byte(WithOffer) == WithOffer);
            SparseReservation? its = it?.Reservation;
            var reservation = new SparseReservation(f.Of(its?.Bytes), f.Of(its?.Sequence), f.Of(its?.IsContended));
            return new(tenants, reservation) { Plane = plane, Offer = f.Of(it?.Offer, Offer) };
        };
}
