namespace Rum.FastPath.Drivers;

/// <summary>
/// A port through which pages bypass the kernel's network stack, and which may fail while UDP works. Its user probes
/// each path before it carries pages. One thread at a time, except where a member says otherwise.
/// </summary>
internal interface IBypassPort
{
    /// <summary>
    /// Why no frame passes now, such as "the link of port X is down"; empty if not known. Any thread.
    /// </summary>
    string Trouble { get; }

    /// <summary>Whether a burst of sends is much cheaper than single ones. Any thread.</summary>
    bool SendCostsSystemCall { get; }

    /// <summary>
    /// The port's driver, sealed if the process has keys; null while it is unavailable. The caller disposes of it, and
    /// calls again only after that.
    /// </summary>
    IDriver? Open();

    /// <summary>The same port for one more thread, which uses it at the same time. Any thread.</summary>
    IBypassPort Another();

    /// <summary>
    /// Asks the link for up to <paramref name="silos"/> silos, and returns their addresses by incarnation. Blocks for
    /// less than a second. Only while nothing else uses the driver.
    /// </summary>
    Dictionary<ulong, PeerAddress> Discover(int silos);

    /// <summary>
    /// The address that a silo has published, in the driver's terms; null: not through this port. Any thread.
    /// </summary>
    PeerAddress? AddressOf(string published);
}
