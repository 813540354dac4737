using Rum.KeyValue.Engine;
using Tsavorite.core;

namespace Rum.KeyValue.Devices;

/// <summary>
/// Which bytes of a write to a database's log are to be saved. Garnet 2.2.13 rounds to sectors, and takes the rest from
/// its memory: in front records of the last checkpoint, which it has marked as dead there since, and behind some that
/// are half written.
/// </summary>
internal static class NewRecords
{
    /// <summary>Their addresses; a page's header goes with its first record.</summary>
    public static (long From, long Until) Of(PageAsyncFlushResult<Empty> flush, long pageBytes)
    {
        (long from, long until) = Internals.RangeOf(flush);
        return (from % pageBytes <= PageHeader.Size ? from & -pageBytes : from, until);
    }
}
