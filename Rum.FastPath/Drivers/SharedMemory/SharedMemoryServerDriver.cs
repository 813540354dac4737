using Rum.FastPath.Frames;
using Rum.FastPath.Linux;

namespace Rum.FastPath.Drivers.SharedMemory;

/// <summary>
/// A silo's end of the shared-memory transport: accepts clients of this machine and serves all their rings from one
/// thread. A peer's address is its place and the number of its connection, so an answer never reaches a later client in
/// the same place. This file is the set-up.
/// </summary>
/// <remarks>
/// Accepting, hang-ups and wake-ups meet in one epoll descriptor, which is what the owner blocks on; while it spins it
/// is looked at every
/// <see cref="ReceivesPerLook"/> receives. Payloads received lie in memory that the client can still alter: who decodes
/// one copies it first.
/// </remarks>
internal sealed unsafe partial class SharedMemoryServerDriver : IDriver
{
    /// <summary>
    /// How many receives without a look at the sockets: a new client waits some tens of microseconds, a frame pays less
    /// than 1 ns.
    /// </summary>
    private const int ReceivesPerLook = 512;

    /// <summary>Frames per receive.</summary>
    private const int BurstMax = 256;

    private readonly SharedMemoryOptions _options;
    private readonly SharedMemoryConnections _connections;
    private readonly MemoryMapping _memory;
    private readonly byte* _headers;
    private bool _disposed;

    /// <summary>Serves the clients that come to <paramref name="listener"/>, which it owns from now on.</summary>
    public SharedMemoryServerDriver(SharedMemoryListener listener, SharedMemoryOptions? options = null)
    {
        _options = options ?? new SharedMemoryOptions();
        _connections = new SharedMemoryConnections(listener, _options);
        _memory = MemoryMapping.Anonymous(BurstMax * FrameHeader.Size);
        _headers = _memory.Pointer;
    }

    /// <summary>Listens at a path and serves who comes. Throws <see cref="IOException"/>.</summary>
    public static SharedMemoryServerDriver Listen(string path, SharedMemoryOptions? options = null) =>
        new(new SharedMemoryListener(path), options);

    /// <summary>
    /// A descriptor of memory that clients who connect from now on may read pages from; -1: none. The caller's, who
    /// keeps it open longer than this driver.
    /// </summary>
    public int Window
    {
        get => _connections.Window;
        set => _connections.Window = value;
    }

    /// <summary>Clients connected now.</summary>
    public int Connections => _connections.Active.Length;

    /// <summary>What became of clients since the start.</summary>
    public SharedMemoryServerCounters ConnectionCounters => _connections.Counters;

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_disposed)
            return;
        _disposed = true;
        _connections.Dispose();
        _memory.Dispose();
    }

    /// <summary>Closes a client's connection at the next look at the sockets.</summary>
    internal void HangUp(PeerAddress peer)
    {
        if (_connections.Find(peer) is { } connection)
            connection.Broken = true;
    }
}
