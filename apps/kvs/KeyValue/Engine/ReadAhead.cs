using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Fetches the keys of a batch of GETs from the silos at once, into the read cache. The engine's own way to do so is
/// turned off, since it answers for a key of another type as for a missing one. One thread at a time.
/// </summary>
internal sealed unsafe class ReadAhead(GarnetEngine engine, EngineGate gate)
{
    // Bounds the values that are in memory before their GETs run.
    private const int KeysMax = 1024;

    private readonly List<(int At, int Length)> _keys = [];

    /// <summary>Notes a GET by where it ends among the commands of the batch, since its key comes last.</summary>
    public void Add(int end, int keyLength)
    {
        if (_keys.Count < KeysMax)
            _keys.Add((end - "\r\n".Length - keyLength, keyLength));
    }

    /// <summary>Before the engine's session gets the batch.</summary>
    public void Run(object session, int database, ReadOnlySpan<byte> commands)
    {
        try
        {
            if (_keys.Count > 1 && engine.DatabaseWithEvictedKeys(database) is { } store)
                Read(session, store, commands);
        }
        finally
        {
            _keys.Clear();
        }
    }

    private void Read(object session, GarnetDatabase database, ReadOnlySpan<byte> commands)
    {
        const int ReplyBytes = 16;
        (long begin, long head) = (database.Store.Log.BeginAddress, database.Store.Log.HeadAddress);
        // A read that copies no value. All write their reply to the same place.
        var input = new StringInput(RespCommand.GETBIT);
        byte* reply = stackalloc byte[ReplyBytes];
        IGarnetAdvancedApi? reader = null;
        bool waits = false;
        gate.Enter();
        try
        {
            fixed (byte* start = commands)
            {
                foreach ((int at, int length) in _keys)
                {
                    // Left by a transaction that failed before it ran.
                    if (at + length > commands.Length)
                        continue;
                    var key = PinnedSpanByte.FromPinnedPointer(start + at, length);
                    long address = Internals.AddressOf(database, SpanByteComparer.StaticGetHashCode64(key));
                    if (address < begin || address >= head)
                        continue;
                    var output = StringOutput.FromPinnedPointer(reply, ReplyBytes);
                    reader ??= Internals.ReaderOf(session);
                    reader.GET_WithPending(key, ref input, ref output, 0, out bool isPending);
                    waits |= isPending;
                }
                if (!waits)
                    return;
                reader!.GET_CompletePending(out CompletedOutputIterator<StringInput, StringOutput, long> done, true);
                done.Dispose();
            }
        }
        finally
        {
            gate.Exit();
        }
    }
}
