namespace Rum.FastPath.Drivers;

/// <summary>
/// Where a frame comes from or goes to, in the driver's own terms (socket address, connection, MAC). Opaque above the
/// driver.
/// </summary>
internal readonly record struct PeerAddress(ulong High, ulong Low, uint Extra)
{
    // In what was padding, because rings hold addresses of 24 bytes:
    // |engine 6|the origin's payload 13|the origin's port 7|the origin's engine 6|
    private readonly uint _route;

    /// <summary>Which engine of the silo at this address is meant. Each has a key of its own.</summary>
    internal int Engine
    {
        get => (int)(_route >> 26);
        init => _route = (_route & ((1 << 26) - 1)) | ((uint)value << 26);
    }

    /// <summary>Within a silo: the engine and the port that reach this address.</summary>
    internal Origin Origin
    {
        get => new((int)_route & 63, (int)(_route >> 6) & 127, (int)(_route >> 13) & 8191);
        init => _route = (_route & (63u << 26)) | (uint)(value.Engine | (value.Port << 6) | (value.MaxPayload << 13));
    }
}

/// <summary>Where a frame entered a silo, and how many bytes of payload fit in a reply.</summary>
internal readonly record struct Origin(int Engine, int Port, int MaxPayload);
