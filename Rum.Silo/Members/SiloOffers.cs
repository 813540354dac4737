using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;
using Rum.Core.Wire;

namespace Rum.Silo.StateMachine;

/// <summary>Changes what silos offer. A silo that then holds too much asks for <see cref="SiloRelief"/>.</summary>
internal sealed class SiloOffers(DecreeCounter decrees, ClusterPolicy policy, SiloTable silos, ShardTable shards)
{
    public (SiloId Silo, SiloOffer Offer)[] Reduced =>
        [.. from silo in silos.Values where silo.Offer != SiloOffer.Full select (silo.Member.Id, silo.Offer)];

    public Result Execute(LimitSilo limit)
    {
        if (!silos.TryGetValue(limit.Silo.Value, out SiloRecord? silo) || !silo.Up)
            return decrees.Refuse(
                RumError.UnknownSilo,
                $"{limit.Silo} is not in the cluster now; rum status lists those that are."
            );
        long capacity = silo.Member.Capacity;
        if (limit.Bytes < 0 || limit.Bytes > capacity)
            return decrees.Refuse(
                RumError.InvalidArgument,
                $"silo {silo.Member.Name} can offer 0 to {ByteText.Format(capacity)}. "
                    + "For more, drain it and restart it with a larger --memory."
            );
        return Set(silo, silo.Offer with { Limit = limit.Bytes == capacity ? SiloOffer.Unlimited : limit.Bytes });
    }

    public Result Execute(OfferMemory offer) =>
        silos.FindIncarnation(offer.Silo.Silo, offer.Silo.Incarnation) is { } silo
            ? Set(silo, silo.Offer with { Spare = Math.Max(0, offer.Spare), IsStuck = offer.IsStuck })
            : decrees.Refuse(RumError.StaleView, SiloTable.Replaced(offer.Silo.Silo));

    public void Write(ref SpanWriter to) => to.PutList(Reduced, Shapes.OfferOfSilo);

    public bool Read(ref SpanReader from)
    {
        foreach ((SiloId id, SiloOffer offer) in from.GetList(Shapes.OfferOfSilo))
        {
            if (!silos.TryGetValue(id.Value, out SiloRecord? silo))
                return false;
            silo.Offer = offer;
        }
        return !from.Failed;
    }

    private Result Set(SiloRecord silo, SiloOffer offer)
    {
        bool wasEmptied = silo.Offered == 0;
        silo.Offer = offer;
        if (policy.Level >= FeatureLevel.V05 && wasEmptied != (silo.Offered == 0))
            shards.MembersChanged();
        else
            shards.SettleWaiting();
        return decrees.Done();
    }
}
