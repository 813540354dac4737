namespace Rum.FastPath.Drivers.Dpdk;

/// <summary>DPDK can't be used as asked; the message says why and what to do about it.</summary>
internal sealed class DpdkException(string message) : IOException(message);
