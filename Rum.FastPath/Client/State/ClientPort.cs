using Rum.FastPath.Direct;
using Rum.FastPath.Drivers;
using Rum.FastPath.Drivers.Udp;

namespace Rum.FastPath.Client;

/// <summary>One driver of the page client: its burst of received frames and the frames to send.</summary>
internal sealed unsafe class ClientPort(IDriver driver) : IDisposable
{
    public const int Burst = 64;

    // So many pages are read between two looks, each a system call, whether the silo still lives.
    private const int PagesPerLook = 32;

    private int _unlooked;

    public IDriver Driver { get; } = driver;

    public FrameLink Link { get; } = new(driver) { GroupsByPeer = driver.Traits.SendCostsSystemCall };

    public RxFrame[] Rx { get; } = new RxFrame[Burst];

    /// <summary>That its peer hung up has been told.</summary>
    public bool Hung { get; set; }

    public bool UsesLanding { get; } = driver.Traits.UsesLanding;

    /// <summary>Whether frames can get lost, and so long ones only.</summary>
    public bool Lossy { get; } = !driver.Traits.Reliable;

    /// <summary>Whether either end may use UDP segmentation offload.</summary>
    public bool MaySegment { get; } = driver.Traits.Name == UdpDriver.Name;

    public DirectReader? Direct { get; } = driver.Direct;

    /// <summary>For the pages that silos send.</summary>
    public CongestionWindow Incoming { get; } = new();

    /// <summary>For the pages that are written to them.</summary>
    public CongestionWindow Outgoing { get; } = new();

    public ProbePacer Probes;

    /// <summary>Pages that have probably left the silos, and have not arrived yet.</summary>
    public int RepliesOnTheWire => Math.Min(Incoming.PathPages, Incoming.InFlight);

    /// <summary>When pacing lets the next request go.</summary>
    public long DueNs => Math.Min(Incoming.DueNs, Outgoing.DueNs);

    /// <inheritdoc cref="CongestionWindow.ForgetDue"/>
    public void ForgetDue()
    {
        Incoming.ForgetDue();
        Outgoing.ForgetDue();
    }

    /// <summary>The window that limits a request; null if it moves no page, or the driver loses nothing.</summary>
    public CongestionWindow? WindowFor(RequestSlot* slot) =>
        !Lossy ? null
        : slot->Kind == RequestKind.Read ? Incoming
        : slot->Image != null ? Outgoing
        : null;

    /// <summary>The pages that a request has in its window are no longer awaited.</summary>
    public void LeaveWindow(RequestSlot* slot)
    {
        if (slot->InWindow == 0)
            return;
        WindowFor(slot)!.Release(slot->InWindow);
        slot->InWindow = 0;
    }

    /// <summary>A page was read directly. True: it is time to look whether the peer is still there.</summary>
    public bool LooksNow()
    {
        if (++_unlooked < PagesPerLook)
            return false;
        _unlooked = 0;
        return true;
    }

    /// <summary>Ends the driver too.</summary>
    public void Dispose()
    {
        Link.Dispose();
        Driver.Dispose();
    }
}
