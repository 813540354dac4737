using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Client;

/// <summary>Runs an <see cref="OffloadTrial"/> for diagnosis, and blocks meanwhile.</summary>
internal static unsafe class OffloadCaller
{
    private const long ResendNs = 100_000_000;

    /// <summary>Whether the path loses segmented sends; null: the silo did not reply in time.</summary>
    public static bool? LosesSegments(IDriver driver, PeerAddress silo, long withinNs)
    {
        using var link = new FrameLink(driver);
        var frames = new RxFrame[16];
        OffloadTrial trial = default;
        bool ended = false;
        for (long now = MonotonicClock.NowNs, end = now + withinNs, resend = now; !ended; now = MonotonicClock.NowNs)
        {
            if (now >= end)
                return null;
            if (now >= resend)
            {
                trial.SendRound(link, silo, now);
                resend = now + ResendNs;
            }
            link.Flush();
            if (driver.PrepareWait())
                Polling.WaitReadable([driver.WaitDescriptor], resend - now);
            driver.FinishWait();
            foreach (ref readonly RxFrame frame in frames.AsSpan(0, driver.Receive(frames)))
                if (link.Open(frame, out FrameHeader* header) == FrameFault.None && ProbeFrames.IsReply(header))
                    ended |= trial.Take((AnyReply*)header, link, silo, now);
            driver.Release();
        }
        return trial.LosesSegments;
    }
}
