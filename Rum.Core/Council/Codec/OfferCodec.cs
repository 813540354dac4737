using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <summary>Encodes <see cref="SiloOffer"/>.</summary>
internal static class OfferCodec
{
    public static void Write(ref SpanWriter to, SiloOffer offer)
    {
        to.I64(offer.Limit);
        to.I64(offer.Spare);
        to.Bool(offer.IsStuck);
    }

    public static SiloOffer Read(ref SpanReader from)
    {
        var offer = new SiloOffer(from.I64(), from.I64(), from.Bool());
        if (offer.Limit < 0 || offer.Spare < 0)
            from.Fail();
        return offer;
    }

    public static void WriteAll(ref SpanWriter to, IReadOnlyList<(SiloId Silo, SiloOffer Offer)> offers)
    {
        to.U32((uint)offers.Count);
        foreach ((SiloId silo, SiloOffer offer) in offers)
        {
            to.U16(silo.Value);
            Write(ref to, offer);
        }
    }

    public static (SiloId Silo, SiloOffer Offer)[] ReadAll(ref SpanReader from)
    {
        var offers = new (SiloId, SiloOffer)[from.Count(sizeof(ushort) + (2 * sizeof(long)) + 1)];
        for (int i = 0; i < offers.Length; i++)
            offers[i] = (new SiloId(from.U16()), Read(ref from));
        return offers;
    }

    /// <summary>The released form of a member has no offer, so the details carry those.</summary>
    public static ClusterStatus Attach(ClusterStatus status)
    {
        if (status.Details?.Offers is not [_, ..] listed)
            return status;
        ILookup<SiloId, SiloOffer> offers = listed.ToLookup(static it => it.Silo, static it => it.Offer);
        return status with
        {
            Members =
            [
                .. status.Members.Select(it => it with { Offer = offers[it.Member.Id].LastOrDefault(it.Offer) }),
            ],
        };
    }
}
