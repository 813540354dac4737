using Garnet.server;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Keeps what overwritten, deleted and expired values take small. A log only grows; this copies what still counts in
/// its oldest part to its end and gives that part up. It goes by how much of the whole log counts: the oldest part
/// doesn't tell, since keys that are never written again gather there. When the silos are full anything pays: after
/// clients have deleted something the whole log is gone through once.
/// </summary>
/// <remarks>
/// Sizes are by the places of <see cref="SavedLog"/>. A part ends at <paramref name="objectsMax"/> bytes of objects,
/// and so does a page of its copies.
/// </remarks>
internal sealed class LogCompactor(GarnetDatabase database, SavedLog saved, long objectsMax, EngineGate gate)
{
    /// <summary>The least that is cleaned at once.</summary>
    public const long PartMin = 16L << 20;

    // A log shorter than this isn't worth it.
    private const long LengthMin = 64L << 20;

    private const int Parts = 16;

    // The most that the logs may take, by what counts in them. A small store has to do with less, since its index and
    // the ends of its files weigh more. The less it is, the more cleaning has to copy.
    private const double BoundMin = 1.35,
        BoundMax = 1.6;
    private const long Overhead = 64L << 20;

    // How far below that cleaning begins, and ends.
    private const double DueBelow = 0.1,
        EnoughBelow = 0.2;

    // What counts is estimated again when the log has grown so much: it may be new keys that it grows by.
    private const double Growth = 1.08;

    // A checkpoint appends some bytes by itself.
    private const long AppendedMin = 1024;

    private readonly LogSample _sample = new(database, saved);
    private long _begin = saved.PlaceOf(database.Store.Log.BeginAddress),
        _alive,
        _estimateAt,
        _cleanUntil,
        _notFreed,
        _appended,
        _toGoThrough;

    /// <summary>
    /// By what share of their bound both logs are beyond it, since clients write faster than is cleaned; any thread
    /// may ask.
    /// </summary>
    public double Excess
    {
        get
        {
            var appendLog = database.AppendOnlyFile.Log;
            double bound = Math.Max(2 * LengthMin, Bound) + HalfMemory;
            return ((Size + _notFreed + appendLog.TailAddress[0] - appendLog.BeginAddress[0]) / bound) - 1;
        }
    }

    private double Bound => Math.Max(BoundMin * _alive, (BoundMax * _alive) - Overhead) + HalfMemory;

    // What is in memory is written once more after each checkpoint, however few keys there are, and cleaning makes
    // checkpoints: without room for that it would never end. The other half is for the append-only log.
    private long HalfMemory => database.Store.Log.MaxMemorySizeBytes / 2;

    private long Size => saved.End - _begin;

    // The part that can be cleaned.
    private long Length => saved.PlaceOf(database.Store.Log.SafeReadOnlyAddress) - _begin;

    private bool Pays => database.Store.Log.BeginAddress < _cleanUntil && Size > Bound - (EnoughBelow * _alive);

    /// <summary>Whether there is something to clean.</summary>
    public bool IsDue(bool full)
    {
        // FLUSHDB moves it, too.
        _begin = saved.PlaceOf(database.Store.Log.BeginAddress);
        long appended = database.AppendOnlyFile.Log.TailAddress[0];
        if (full && appended - _appended > AppendedMin)
            (_toGoThrough, _estimateAt) = (Length, 0);
        if (full)
            _appended = appended;
        // Maybe all was deleted: what was estimated doesn't hold any more.
        if (Length < LengthMin)
            (_alive, _estimateAt) = (Pays ? _alive : Size, 0);
        else if (Size >= _estimateAt)
            Estimate();
        if (_cleanUntil > 0 && !Pays)
            (_cleanUntil, _estimateAt) = (0, (long)(Bound - (DueBelow * _alive)));
        return Pays || (full && _toGoThrough > 0 && Length > 0);
    }

    /// <summary>Cleans one part, unless it is to give up. What it frees is given back at the next checkpoint.</summary>
    public void Clean(bool full, Func<bool> givesUp)
    {
        var log = database.Store.Log;
        // Full silos have no room for the copies of a large part.
        long until = EndOfPart(full ? PartMin : Math.Max(PartMin, Length / Parts));
        if (until <= log.BeginAddress || !LogCopy.TryRun(database, until, objectsMax, EndPage, givesUp))
            return;
        // Who has looked a key up before it was copied still needs its old record. If he takes too long, the next round
        // finds the part copied already.
        if (!gate.TryOutwait())
            return;
        LogBegin.Move(database, until);
        long cleaned = saved.PlaceOf(until) - _begin;
        (_begin, _toGoThrough, _notFreed) = (_begin + cleaned, _toGoThrough - cleaned, _notFreed + cleaned);
    }

    /// <summary>Called after a checkpoint.</summary>
    public void Freed() => _notFreed = 0;

    // Where clients take too long the page grows on, until the next time.
    private void EndPage() => gate.TryClosed(saved.EndHeavyPage);

    // Whole pages, since their objects go only together.
    private long EndOfPart(long bytes)
    {
        long until = database.Store.Log.BeginAddress,
            last = database.Store.Log.SafeReadOnlyAddress,
            objects = saved.ObjectsBefore(until);
        do until = saved.NextPage(until);
        while (
            until < last && saved.PlaceOf(until) - _begin < bytes && saved.ObjectsBefore(until) - objects < objectsMax
        );
        return Math.Min(until, last);
    }

    private void Estimate()
    {
        _cleanUntil = database.Store.Log.SafeReadOnlyAddress;
        double dead = (saved.PlaceOf(_cleanUntil) - _begin) * _sample.DeadShare(_cleanUntil);
        (_alive, _estimateAt) = (Size - (long)dead, (long)(Growth * Size));
    }
}
