using Rum.FastPath.Drivers;

namespace Rum.FastPath.Server;

/// <summary>A route to another silo that bypasses the kernel: the index of a driver, and the address there.</summary>
internal readonly record struct BypassRoute(int Port, PeerAddress Peer);
