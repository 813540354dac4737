using Garnet.server;

namespace Rum.KeyValue.Engine;

/// <summary>
/// The file of a database's objects is one segment to the engine. Where a page's last object lies across two, Garnet
/// 2.2.13 miscounts how much to read: a value gets a wrong end, or a buffer is filled after it was given back.
/// </summary>
internal static class ObjectSegments
{
    private const int Bits = 55;

    /// <summary>As large as a file may be.</summary>
    public const long Bytes = 1L << Bits;

    /// <summary>
    /// After a database is recovered: its checkpoint may have brought smaller ones. Places in the file are the same.
    /// </summary>
    public static void Join(GarnetDatabase database) => Internals.SetObjectSegmentBits(database, Bits);
}
