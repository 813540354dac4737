namespace Rum.FastPath.Client;

/// <summary>A read or write of one page, from its start. A write pads short data with zeros.</summary>
internal readonly record struct PageTransfer(long Page, Memory<byte> Data, bool Writes);
