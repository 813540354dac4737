namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>The state of a port's link, as far as its driver has looked.</summary>
internal sealed class DpdkLink(DpdkPort port)
{
    private volatile bool _hungUp;

    /// <summary>Whether a connection to a single peer was found down: it never comes back. Any thread.</summary>
    public bool HungUp => _hungUp;

    /// <summary>Whether the link is up now.</summary>
    public bool Check()
    {
        bool up = port.LinkUp;
        if (!up && port.PointToPoint)
            _hungUp = true;
        return up;
    }
}
