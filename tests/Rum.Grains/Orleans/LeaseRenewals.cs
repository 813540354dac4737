using Rum.Grains;
using Rum.Grains.Carrying;
using Rum.Tests;

namespace Rum.Grains.Tests;

internal static class LeaseRenewals
{
    public static Task<RenewReply> RenewAsync(this GrainCalls calls, ulong[] sessions, CancellationToken stop) =>
        new GrainRetry(Eventually.Patience).CallAsync(
            () => calls.Grains.GetGrain<IClusterGrain>(0).RenewAsync(sessions),
            static it => it.Reply,
            stop
        );
}
