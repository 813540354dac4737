using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;

namespace Rum.Tests.Unit.Core;

/// <content>The messages that version 0.2 added.</content>
internal sealed partial class RandomCouncil
{
    private Command LevelOneCommand() =>
        _random.Next(17) switch
        {
            0 => new AdmitTenant(Text()),
            1 => new BindTenant(Text(), Tenant()),
            2 => new RevokeTenantKeys(Text(), (uint)U64()),
            3 => new ImportTenants(TenantCodec.Export(Tenants())),
            4 => new PermitStop(Silo(), Life()),
            5 => new PermitAllStops(),
            6 => new SetPlane(Plane()),
            7 => new PutMembershipRow(Row(), U64(), (int)U64()),
            8 => new TouchMembershipRow(Row().Key, (long)U64()),
            9 => new RemoveMembershipRows(Many(4, U64)),
            10 => new RelieveSilo(
                new SiloLife(Silo(), Life()),
                Bool(),
                Many(4, () => (new ShardId((ushort)U64()), (long)(uint)U64())),
                Many(4, () => (Silo(), (long)(uint)U64()))
            ),
            11 => new CaughtUpTogether(
                new SiloLife(Silo(), Life()),
                Many(4, () => (new ShardId((ushort)U64()), (uint)U64()))
            ),
            12 => new LimitSilo(Silo(), (long)U64()),
            13 => new OfferMemory(new SiloLife(Silo(), Life()), (long)U64(), Bool()),
            14 => new DeclineRepairs(new SiloLife(Silo(), Life()), U64(), Bool()),
            15 => new BypassSilo(Silo()),
            _ => new ReserveSparse(Silo(), Life(), U64(), (long)U64(), (long)U64()),
        };

    private PlaneChoice Plane() => new(Bool(), (MembershipProvider)_random.Next(4));

    private MembershipRow Row() =>
        new($"silo@{U64()}", U64() | 1, Bool() ? $"gwy/{U64()}" : "", (long)U64(), Many(40, () => (byte)U64()));

    private TenantEntry[] Tenants() =>
        [
            .. Enumerable
                .Range(1, _random.Next(5))
                .Select(i => new TenantEntry(
                    $"tenant-{i}",
                    new KeyOwner((uint)((_random.Next(1000) * 8) + i)),
                    (uint)U64(),
                    Quota()
                )),
        ];

    private SiloFacts Facts() =>
        new(Text(), _random.Next(3))
        {
            Stopping = Bool(),
            SparseBytes = (long)U64(),
            TenantsDecree = U64(),
            RootKeys = _random.Next(4),
            OldKeyUsers = Many(4, Text),
            StartedMs = (long)U64(),
            Plane = Bool()
                ? new PlaneFacts(Plane())
                {
                    PlaneIsFixed = Bool(),
                    ProviderIsFixed = Bool(),
                    HasConnection = Bool(),
                    ActiveSilos = (int)U64(),
                    Trouble = Text(),
                }
                : null,
        };

    private SiloOffer Offer() => new((uint)U64(), (uint)U64(), Bool());

    private SiloNews News() =>
        new(U64(), new SparseReservation((long)U64(), U64(), Bool()))
        {
            Offer = Offer(),
            Plane = Bool() ? Plane() : null,
        };

    private ClusterDetails ClusterDetails() =>
        new(_random.Next(3))
        {
            Offers = Many(3, () => (Silo(), Offer())),
            Silos = Many(4, Silo).Distinct().ToDictionary(static silo => silo, _ => Facts()),
            Plane = Bool() ? Plane() : null,
            Risks = new LossRisks(Many(4, Silo), Many(4, Silo), (int)U64()),
        };
}
