using System.Buffers.Binary;
using Garnet.server;
using Rum.KeyValue.Devices;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// A database's log as it lies in the silos: pages of records in one file, and in another, in the same order, their
/// objects, which are collections and large values. An address says nothing of how much room these take, so all that
/// counts room goes by places: an address plus the bytes of objects in the pages before its own.
/// </summary>
/// <remarks>
/// Garnet 2.2.13 loads and gives up the objects of a page only together, and a page has room for the records of
/// gigabytes. So pages are ended early.
/// </remarks>
internal sealed class SavedLog
{
    // In a page's header: where its first object is.
    private const int FirstObjectAt = 8;

    // An ended page has less room than any record, but isn't full: that the engine notices by itself.
    private const int EndedRoom = 16;

    // A page isn't ended for fewer objects than so many times its size.
    private const int ObjectsPerPageMin = 4;

    private readonly GarnetDatabase _database;
    private readonly SiloDevice _records,
        _objects;

    public SavedLog(GarnetDatabase database)
    {
        _database = database;
        (_records, _objects) = (Internals.DeviceOf(database), Internals.ObjectsOf(database));
    }

    public long PageBytes => _database.Store.Log.PageSizeBytes;

    /// <summary>The place behind the last record; any thread may ask.</summary>
    public long End => _database.Store.Log.TailAddress + _objects.WrittenUntil;

    /// <summary>Bytes of objects that are saved of the page which takes new records.</summary>
    public long ObjectsOfOpenPage
    {
        get
        {
            long tail = _database.Store.Log.TailAddress;
            return NextPage(tail) - tail > EndedRoom ? _objects.WrittenUntil - ObjectsBefore(tail) : 0;
        }
    }

    /// <summary>Where the page of an address begins.</summary>
    public long PageOf(long address) => address & -PageBytes;

    public long NextPage(long address) => PageOf(address) + PageBytes;

    public long PlaceOf(long address) => address + ObjectsBefore(address);

    /// <summary>Bytes of objects in the pages before that of an address.</summary>
    public long ObjectsBefore(long address) => FirstObject(address) ?? _objects.WrittenUntil;

    /// <summary>Reads records as they are saved.</summary>
    public void ReadRecords(long address, Memory<byte> to) => Read(_records, address, to);

    /// <summary>The key of a saved record; a long one is read from the silos.</summary>
    public ReadOnlySpan<byte> KeyOf(LogRecord record)
    {
        if (!record.DataHeader.KeyIsOverflow)
            return record.Key;
        long position = (long)Internals.SavedObjectsOf(ref record, out int keyBytes, out _);
        byte[] key = new byte[keyBytes];
        Read(_objects, position, key);
        return key;
    }

    /// <summary>Has the next record begin a new page, if this one has many objects. While nobody writes.</summary>
    public void EndHeavyPage()
    {
        if (ObjectsOfOpenPage < ObjectsPerPageMin * PageBytes)
            return;
        long tail = _database.Store.Log.TailAddress;
        if (NextPage(tail) - tail - EndedRoom is not (> 0 and long rest))
            return;
        // Where a client that was waiting has written meanwhile, the room begins the next page. The trimmer would wait
        // for its record for good.
        if (Internals.TakeRoom(_database, rest) is long room && room >= NextPage(tail))
            _database.Store.Log.ShiftReadOnlyAddress(room + rest, wait: false);
    }

    /// <summary>
    /// Gives the objects before a page back, once a checkpoint begins there or later: the engine itself gives back
    /// whole segments only, see <see cref="ObjectSegments"/>.
    /// </summary>
    public void DiscardObjectsBefore(long address)
    {
        if (FirstObject(address) is long position)
            _objects.TruncateUntilAddress(position);
    }

    // Null: the page isn't saved yet.
    private long? FirstObject(long address)
    {
        long page = PageOf(address);
        if (_objects.WrittenUntil == 0 || _database.Store.Log.FlushedUntilAddress <= page + PageHeader.Size)
            return null;
        byte[] word = new byte[sizeof(long)];
        ReadRecords(page + FirstObjectAt, word);
        return BinaryPrimitives.ReadInt64LittleEndian(word) is >= 0 and long position ? position : null;
    }

    private static void Read(SiloDevice device, long offset, Memory<byte> to)
    {
        to.Span[device.File.ReadAsync(offset, to).AsTask().GetAwaiter().GetResult()..].Clear();
        device.Store.Count(write: false, to.Length);
    }
}
