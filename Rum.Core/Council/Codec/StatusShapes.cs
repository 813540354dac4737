using Rum.Core.Wire;
using static Rum.Core.Council.Codec.Shapes;
using static Rum.Core.Council.Codec.SnapshotShapes;

namespace Rum.Core.Council.Codec;

/// <summary>The layouts of the status of silos and of the cluster.</summary>
internal static class StatusShapes
{
    // Set in the byte of the feature level.
    private const int DetailsMark = 0x80;

    private const int WithRecovery = 2;

    public static Shape<SiloFacts> Facts =>
        (ref f, it) =>
            new(f.Text(it?.Version, SiloFacts.VersionMax), f.Byte(it?.Level))
            {
                Stopping = f.Of(it?.Stopping),
                SparseBytes = f.Of(it?.SparseBytes),
                TenantsDecree = f.Of(it?.TenantsDecree),
                RootKeys = f.Byte(it?.RootKeys),
                StartedMs = f.Of(it?.StartedMs),
                Plane = f.Optional(it?.Plane, RunningPlane),
                DpdkLinksDown = f.Of(it?.DpdkLinksDown),
                DpdkFallbacks = f.Of(it?.DpdkFallbacks),
                OldKeyUsers = f.ShortList(it?.OldKeyUsers, AnyText, SiloFacts.OldKeyUsersMax),
            };

    public static Shape<ClusterStatus> Status =>
        (ref f, it) =>
        {
            var counts = new ClusterStatus(
                f.Of(it?.ClusterId),
                f.Of(it?.Generation),
                f.Of(it?.Decree),
                f.Of(it?.RingShards),
                f.Of(it?.Served),
                f.Of(it?.Unassigned),
                f.Of(it?.Lost),
                f.Of(it?.Sessions),
                f.Of(it?.Segments),
                Members: []
            );
            Configure rule = f.Of(it is null ? null : new Configure((byte)it.Copies, it.AcrossRacks), CopiesRule);
            ClusterStatus status = counts with
            {
                Copies = rule.Copies,
                AcrossRacks = rule.AcrossRacks,
                Learning = f.Of(it?.Learning),
                Incomplete = f.Of(it?.Incomplete),
                Snapshot = f.Optional(it?.Snapshot, Snapshot),
                LastSnapshot = f.Optional(it?.LastSnapshot, Snapshot),
                Members = f.List(it?.Members, MemberLine),
                Council = f.ShortList(it?.Council.Take(byte.MaxValue).ToArray(), Voter),
            };
            bool hasObstacle = it?.CopiesObstacle.Length > 0,
                hasTenants = hasObstacle || it?.Tenants.Count > 0;
            return !f.HasTail(hasTenants || status.Council.Any(static voter => voter.Trouble.Length > 0))
                ? status
                : status with
                {
                    Council = f.Extend(status.Council, (ref f, it) => it! with { Trouble = f.Of(it.Trouble) }),
                    Tenants = f.HasTail(hasTenants) ? f.List(it?.Tenants, TenantLine) : [],
                    CopiesObstacle = f.HasTail(hasObstacle) ? f.Of(it?.CopiesObstacle) : "",
                };
        };

    /// <summary>A member's line has no offer, so the details carry those.</summary>
    public static Shape<ClusterStatus> DetailedStatus =>
        (ref f, it) =>
        {
            (ClusterDetails details, ClusterStatus status) = (f.Of(it?.Details, Details), f.Of(it, Status));
            if (!f.IsReading)
                return status;
            ILookup<SiloId, SiloOffer> offers = details.Offers.ToLookup(static it => it.Silo, static it => it.Offer);
            return status with
            {
                Details = details,
                Members =
                [
                    .. status.Members.Select(it => it with { Offer = offers[it.Member.Id].LastOrDefault(it.Offer) }),
                ],
            };
        };

    private static Shape<ClusterDetails> Details =>
        (ref f, it) =>
        {
            var details = new ClusterDetails(
                f.Check(f.Byte(it?.Level | DetailsMark), static level => level >= DetailsMark) - DetailsMark
            )
            {
                Silos = f.Map(it?.Silos, SiloNumber, Facts),
                Plane = f.Of(it?.Plane, PlaneRecord),
                Risks = new(
                    f.List(it?.Risks.Silos, SiloNumber),
                    f.List(it?.Risks.Machines, SiloNumber),
                    f.Of(it?.Risks.ColocatedShards)
                ),
                Recovery =
                    f.Byte(it?.Recovery is null ? 0 : WithRecovery, WithRecovery) == 0
                        ? null
                        : f.Of(it?.Recovery, Losses),
                Offers = f.List(it?.Offers, OfferOfSilo),
            };
            return details with
            {
                Risks = details.Risks with
                {
                    Racks = f.Optional(it?.Risks.Racks, (ref f, it) => f.List(it, SiloNumber)) ?? [],
                },
                Slow = f.Map(it?.Slow, SiloNumber, (ref f, it) => f.Of(it)),
            };
        };

    private static Shape<PlaneFacts> RunningPlane =>
        (ref f, it) =>
            new(
                new PlaneChoice(f.Of(it?.Running.Orleans), f.UpTo(it?.Running.Provider, MembershipProvider.Application))
            )
            {
                PlaneIsFixed = f.Of(it?.PlaneIsFixed),
                ProviderIsFixed = f.Of(it?.ProviderIsFixed),
                HasConnection = f.Of(it?.HasConnection),
                ActiveSilos = f.Of(it?.ActiveSilos),
                Trouble = f.Text(it?.Trouble, PlaneFacts.TroubleMax),
            };

    private static Shape<MemberStatus> MemberLine =>
        (ref f, it) =>
            new(
                f.Of(it?.Member, ViewCodec.MemberShape),
                f.Of(it?.Charged),
                f.Of(it?.ToDrop),
                f.Of(it?.Shards),
                f.Of(it?.ShardsInUse)
            )
            {
                SilentMs = f.Of(it?.SilentMs),
                Learning = f.Of(it?.Learning),
                Alone = f.Of(it?.Alone),
            };

    private static Shape<SeatStatus> Voter =>
        (ref f, it) =>
            new(
                new(f.Of(it?.Seat.Seat), f.Of(it?.Seat.Silo), f.Of(it?.Seat.Endpoint), f.Of(it?.Seat.Seated)),
                f.Of(it?.Leads),
                f.Of(it?.SilentMs),
                f.Of(it?.Decree)
            );

    private static Shape<TenantStatus> TenantLine =>
        (ref f, it) => new(f.Of(it?.Tenant), f.Of(it?.Limits, Limits), f.Of(it?.Used, Limits));
}
