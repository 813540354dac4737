using Rum.Core;
using Rum.FastPath.Drivers;
using Rum.FastPath.Frames;
using Rum.FastPath.Keys;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Client;

/// <summary>
/// Asks silos how much of their memory is in use and whom they serve, by the Hello that every silo answers to anybody.
/// Owns its driver. One thread, which it blocks.
/// </summary>
internal sealed unsafe class UseCaller(IDriver driver) : IDisposable
{
    private const long ResendNs = 50_000_000;
    private readonly FrameLink _link = new(driver);
    private readonly RxFrame[] _rx = new RxFrame[32];

    /// <summary>
    /// What each silo that answered last does with frames that aren't sealed; null: it didn't answer, or doesn't say.
    /// </summary>
    public IReadOnlyList<SealRule?> Securities { get; private set; } = [];

    /// <summary>Bytes in use at each silo; -1: it didn't answer in time, or doesn't say.</summary>
    public long[] Ask(IReadOnlyList<PeerAddress> silos, long withinNs)
    {
        long[] used = new long[silos.Count];
        bool[] answered = new bool[silos.Count];
        var securities = new SealRule?[silos.Count];
        Securities = securities;
        Array.Fill(used, -1);
        Span<int> descriptors = [driver.WaitDescriptor];
        long until = MonotonicClock.NowNs + withinNs,
            resend = 0;
        for (long now; Array.IndexOf(answered, false) >= 0 && (now = MonotonicClock.NowNs) < until; )
        {
            if (now >= resend)
            {
                for (int i = 0; i < silos.Count; i++)
                    if (!answered[i])
                        Send(silos[i], i);
                _link.Flush();
                resend = now + ResendNs;
            }
            int received = driver.Receive(_rx);
            foreach (ref readonly RxFrame frame in _rx.AsSpan(0, received))
                Receive(frame, used, answered, securities);
            driver.Release();
            if (received > 0)
                continue;
            if (driver.PrepareWait())
                Polling.WaitReadable(descriptors, Math.Max(0, Math.Min(resend, until) - now));
            driver.FinishWait();
        }
        return used;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _link.Dispose();
        driver.Dispose();
    }

    private void Send(PeerAddress silo, int number)
    {
        if (!_link.MakeRoom(1))
            return;
        var hello = (HelloRequest*)_link.Begin(FrameType.Hello);
        hello->RequestSlot = (uint)number;
        _link.Add(silo, null);
    }

    private void Receive(in RxFrame frame, long[] used, bool[] answered, SealRule?[] securities)
    {
        if (_link.Open(frame, out FrameHeader* header) != FrameFault.None)
            return;
        var reply = (HelloReply*)header;
        if (header->Type != FrameType.HelloAnswer || reply->RequestSlot >= (uint)used.Length)
            return;
        answered[reply->RequestSlot] = true;
        if (reply->SecurityMode is > 0 and <= 1 + (ulong)SealRule.Require)
            securities[reply->RequestSlot] = (SealRule)(reply->SecurityMode - 1);
        // Silos from before this field leave it 0; one with pages or without has its records at least.
        if (reply->UsedBytes is > 0 and <= long.MaxValue)
            used[reply->RequestSlot] = (long)reply->UsedBytes;
    }
}
