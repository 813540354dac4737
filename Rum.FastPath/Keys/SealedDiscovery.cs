using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Keys;

/// <summary>
/// Finds silos with keys on a link. A broadcast can't be sealed, so it only collects addresses, which anybody may
/// claim; which silo is there is then asked under a key. Before the driver has an owner; blocks.
/// </summary>
internal static unsafe class SealedDiscovery
{
    /// <summary>As <see cref="SiloDiscovery"/> does without keys; each of the two steps may take the time.</summary>
    public static void Ask(
        SealedDriver driver,
        PeerAddress broadcast,
        int wanted,
        long boundNs,
        Dictionary<ulong, PeerAddress> known
    )
    {
        PeerAddress[] found = Probe(driver.Inner, broadcast, wanted, boundNs);
        SiloDiscovery.Ask(driver, found, found.Length, boundNs, known, null);
    }

    private static PeerAddress[] Probe(IDriver driver, PeerAddress broadcast, int wanted, long boundNs)
    {
        var found = new HashSet<PeerAddress>();
        var answers = new RxFrame[16];
        long end = MonotonicClock.NowNs + boundNs,
            next = 0;
        while (found.Count < wanted && MonotonicClock.NowNs < end && !driver.Disconnected)
        {
            if (MonotonicClock.NowNs >= next)
            {
                HandshakeFrames.Send(driver, broadcast, FrameType.Keys, 0, []);
                next = MonotonicClock.NowNs + SiloDiscovery.RepeatNs;
            }
            int count = driver.Receive(answers);
            foreach (ref readonly RxFrame answer in answers.AsSpan(0, count))
                if (((FrameHeader*)answer.Header)->Type == FrameType.KeysAnswer)
                    found.Add(answer.Peer);
            driver.Release();
            if (count == 0)
                SiloDiscovery.Wait(driver, Math.Min(next, end) - MonotonicClock.NowNs);
        }
        return [.. found];
    }
}
