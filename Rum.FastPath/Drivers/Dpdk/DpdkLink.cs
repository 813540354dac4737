namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>The state of a port's link, as far as its driver has looked.</summary>
internal sealed class DpdkLink(DpdkPort port)
{
    private volatile bool _hungUp;

    /// <summary>Whether a connection to a single peer was found down: it never comes back. Any thread.</summary>
    public bool HungUp => _hungUp;

    /// <summary>
    /// Finds out whether a single peer has hung up. Asking a NIC for its link would be too slow for that.
    /// </summary>
    public void CheckPeer()
    {
        if (port.PointToPoint)
            Check();
    }

    /// <summary>Waits for the link, which a NIC negotiates for seconds after its start; gives up after ten.</summary>
    public void Await()
    {
        for (long end = Environment.TickCount64 + 10_000; !port.InMemory && !Check() && Environment.TickCount64 < end; )
            Thread.Sleep(20);
    }

    /// <summary>Whether the link is up now.</summary>
    public bool Check()
    {
        bool up = port.LinkUp;
        if (!up && port.PointToPoint)
            _hungUp = true;
        return up;
    }
}
