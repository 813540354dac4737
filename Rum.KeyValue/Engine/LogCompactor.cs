using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Keeps what overwritten and deleted values take small. A log only grows; this copies what still counts in its oldest
/// part to its end and gives that part up. As much is done as pays: while most of the oldest part still counts it waits
/// until the log has grown again. When the silos are full anything pays: after clients have deleted something the whole
/// log is gone through once.
/// </summary>
internal sealed class LogCompactor(GarnetDatabase database)
{
    /// <summary>The least that is cleaned at once.</summary>
    public const long PartMin = 8L << 20;

    // A log shorter than this isn't worth it.
    private const long LengthMin = 64L << 20;

    private const int Parts = 32;

    // With more of the oldest part alive each byte that is given back costs more than two that are copied.
    private const double AliveMax = 0.6,
        Growth = 1.25;

    // A checkpoint appends some bytes by itself.
    private const long AppendedMin = 1024;

    private long _due = LengthMin,
        _appended,
        _toGoThrough;

    private long Length => database.Store.Log.SafeReadOnlyAddress - database.Store.Log.BeginAddress;

    /// <summary>Whether there is something to clean.</summary>
    public bool IsDue(bool full)
    {
        // All was deleted: what it was due at doesn't hold any more.
        if (Length < LengthMin)
            _due = LengthMin;
        long appended = database.AppendOnlyFile.Log.TailAddress[0];
        if (full && appended - _appended > AppendedMin)
            _toGoThrough = Length;
        if (full)
            _appended = appended;
        return Length >= _due || (full && _toGoThrough > 0 && Length > 0);
    }

    /// <summary>
    /// Cleans one part. True: the next is worth it, too. What it frees is given back at the next checkpoint.
    /// </summary>
    public bool Clean(bool full)
    {
        var log = database.Store.Log;
        long begin = log.BeginAddress,
            tail = log.TailAddress,
            appended = database.AppendOnlyFile.Log.TailAddress[0];
        long until = log.Compact<PinnedSpanByte, Empty, Empty, GarnetRecordTriggers>(
            database.Store.StoreFunctions.recordTriggers,
            Math.Min(begin + Math.Max(PartMin, Length / Parts), log.SafeReadOnlyAddress),
            CompactionType.Lookup
        );
        _toGoThrough -= until - begin;

        // Clients wrote meanwhile, at most what they appended.
        long copied = log.TailAddress - tail - (database.AppendOnlyFile.Log.TailAddress[0] - appended);
        bool pays = copied < AliveMax * (until - begin);
        if (!pays)
            _due = (long)(Length * Growth);
        return (pays || full) && IsDue(full);
    }
}
