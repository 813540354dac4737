namespace Rum.FastPath.Drivers.SharedMemory;

/// <summary>
/// A server that keeps state for each connection. An admitted client is greeted and then opened before the next one is
/// looked at; it is never opened if it has gone by then.
/// </summary>
internal unsafe interface IRingHost
{
    /// <summary>Whether the client at the other end of an accepted socket is served.</summary>
    bool Admits(int socket);

    /// <summary>Writes what the client finds in its region, before it gets the region.</summary>
    void Greet(byte* greeting);

    void Opened(SharedMemoryConnection connection);

    void Closed(SharedMemoryConnection connection);
}
