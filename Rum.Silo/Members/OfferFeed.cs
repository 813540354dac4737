using Microsoft.Extensions.Logging;
using Rum.Core;
using Rum.Core.Configuration;
using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Silo.Control;

/// <summary>Keeps the council's record of this silo's offer current, within <see cref="Membership"/>'s loop.</summary>
internal sealed partial class OfferFeed(Member self, ICouncil council, ILogger log)
{
    private long _spare = SiloOffer.Unlimited;
    private volatile SiloOffer _recorded = SiloOffer.Full;
    private ulong _asOf;

    /// <summary>What the silo offers, by the council's record. Any thread.</summary>
    public long Bytes => _recorded.Of(self.Capacity);

    /// <summary>Sets what the machine can hold. Any thread.</summary>
    public void SetSpare(long bytes) => Volatile.Write(ref _spare, bytes < self.Capacity ? bytes : SiloOffer.Unlimited);

    public async Task FollowAsync(SiloId silo, SiloHeartbeatAnswer beat, bool isStuck, CancellationToken stop)
    {
        // A deposed leader may answer with an older state.
        if (beat.Decree < _asOf)
            return;
        _asOf = beat.Decree;
        SiloOffer offer = beat.News.Offer;
        SiloOffer wanted = offer with { Spare = Volatile.Read(ref _spare), IsStuck = isStuck };
        if (wanted != offer)
        {
            var command = new OfferMemory(new SiloLife(silo, self.Incarnation), wanted.Spare, isStuck);
            var request = new CommandRequest(default, command);
            if (await council.AskAsync(request, stop) is CommandAnswer { Result.Error: RumError.None })
                offer = wanted;
        }
        (long before, bool wasStuck) = (Bytes, _recorded.IsStuck);
        _recorded = offer;
        if (Bytes != before)
            LogOffer(log, ByteSize.Format(Bytes), ByteSize.Format(self.Capacity), Why(offer));
        if (offer.IsStuck && !wasStuck)
            LogStuck(log);
    }

    private string Why(SiloOffer offer) =>
        Bytes == self.Capacity ? "no longer limited" : SiloOffer.Reason(byOperator: Bytes == offer.Limit);

    [LoggerMessage(640, LogLevel.Information, "this silo now offers {Offered} of {Memory}: {Why}")]
    private static partial void LogOffer(ILogger log, string offered, string memory, string why);

    [LoggerMessage(
        641,
        LogLevel.Warning,
        "this silo holds more than it offers, and no other silo can take its shards. Free memory or add a silo"
    )]
    private static partial void LogStuck(ILogger log);
}
