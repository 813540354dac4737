using Rum.Core;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Drivers;

/// <summary>
/// Learns which incarnation answers at the other end of a driver: says Hello there and notes from which address an
/// answer comes. Before the driver has an owner; blocks.
/// </summary>
internal static unsafe class SiloDiscovery
{
    internal const long RepeatNs = 50_000_000;

    /// <summary>
    /// Whether this incarnation answers at an address, within the time. Whoever else listens there says so by its
    /// own.
    /// </summary>
    public static bool Answers(IDriver driver, PeerAddress at, Incarnation incarnation, long boundNs) =>
        Answers(driver, at, incarnation, boundNs, out _);

    /// <summary>The same; <paramref name="writePages"/>: how many pages one write may have there.</summary>
    public static bool Answers(
        IDriver driver,
        PeerAddress at,
        Incarnation incarnation,
        long boundNs,
        out int writePages
    )
    {
        var known = new Dictionary<ulong, PeerAddress>();
        var pages = new Dictionary<ulong, int>();
        Ask(driver, [at], 1, boundNs, known, pages);
        return pages.TryGetValue(incarnation.Value, out writePages);
    }

    /// <summary>
    /// Asks an address, which may be everybody's, until <paramref name="wanted"/> silos have answered or the time is
    /// up; adds to <paramref name="known"/> by incarnation.
    /// </summary>
    public static void Ask(
        IDriver driver,
        PeerAddress at,
        int wanted,
        long boundNs,
        Dictionary<ulong, PeerAddress> known
    ) => Ask(driver, [at], wanted, boundNs, known, null);

    /// <summary>The same for several addresses.</summary>
    internal static void Ask(
        IDriver driver,
        ReadOnlySpan<PeerAddress> addresses,
        int wanted,
        long boundNs,
        Dictionary<ulong, PeerAddress> known,
        Dictionary<ulong, int>? writePages
    )
    {
        using var link = new FrameLink(driver);
        var answers = new RxFrame[16];
        long end = MonotonicClock.NowNs + boundNs,
            next = 0;
        while (known.Count < wanted && MonotonicClock.NowNs < end && !driver.Disconnected)
        {
            if (MonotonicClock.NowNs >= next)
            {
                // What the driver doesn't take is lost; the next one comes soon.
                foreach (PeerAddress at in addresses)
                {
                    link.Begin(FrameType.Hello);
                    link.Add(at, null);
                    link.Flush();
                    link.Clear();
                }
                next = MonotonicClock.NowNs + RepeatNs;
            }
            int count = driver.Receive(answers);
            for (int i = 0; i < count; i++)
            {
                ref RxFrame answer = ref answers[i];
                if (link.Open(answer, out FrameHeader* its) != FrameFault.None || its->Type != FrameType.HelloAnswer)
                    continue;
                known[its->Incarnation] = answer.Peer;
                if (writePages is not null)
                    writePages[its->Incarnation] = Math.Max(1, (int)((HelloReply*)its)->WritePagesMax);
            }
            driver.Release();
            if (count == 0)
                Wait(driver, Math.Min(next, end) - MonotonicClock.NowNs);
        }
    }

    /// <summary>Waits for frames, no longer than that.</summary>
    internal static void Wait(IDriver driver, long waitNs)
    {
        if (driver.WaitDescriptor < 0)
        {
            Thread.Sleep(1);
            return;
        }
        if (driver.PrepareWait() && waitNs > 0)
            Polling.WaitReadable([driver.WaitDescriptor], waitNs);
        driver.FinishWait();
    }
}
