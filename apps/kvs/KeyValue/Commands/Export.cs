using System.IO.Hashing;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// Lets a client export one point in time while others write: before the first change of a key, its value is set aside.
/// The client scans and dumps as usual, takes those values after each batch, and prefers them. Any thread.
/// </summary>
/// <remarks>
/// A value is read without a lock. It counts only if its key is still unnoted afterwards, and no writer gets to the
/// engine before its key is noted.
/// </remarks>
internal sealed unsafe class Export : IDisposable
{
    // For values that the client has not taken yet, and for the note of each changed key.
    private const long BytesMax = 512L << 20;
    private const int NoteBytes = 32;

    private readonly ServerContext _server;
    private readonly Lock _gate = new();
    private HashSet<UInt128> _noted = [];
    private List<(int Database, byte[] Key, byte[] Payload, long ExpiresMs)> _aside = [];
    private long _asideBytes;
    private string? _failure;

    private Export(ServerContext server) => _server = server;

    /// <summary>
    /// <c>RUM.EXPORT BEGIN</c> returns the databases. <c>RUM.EXPORT TAKE</c> returns four strings for each value that
    /// was set aside: its database, its key, its payload (empty if there was no such key) and its expiry.
    /// </summary>
    public static IEnumerable<CommandEntry> All => [new("rum.export", 2, Run) { NotInTransaction = true }];

    /// <inheritdoc/>
    public void Dispose() => Fail("it has ended");

    private static void Run(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (!session.MayRun("DUMP"u8, reply))
            return;
        if (command[1].Is("BEGIN"))
            Begin(session, reply);
        else if (command[1].Is("TAKE") && session.Export is { } export)
            export.Take(reply);
        else
            reply.Error("ERR this command is for rum-kvs export");
    }

    private static void Begin(ClientSession session, ReplyWriter reply)
    {
        ServerContext server = session.Server;
        session.Export?.Dispose();
        using EngineGate.Alone alone = server.Gate.EnterAlone();
        server.Gate.BeforeCommands += (session.Export = new Export(server)).SetAside;
        int[] databases = [.. server.Engine.Databases.GetDatabasesSnapshot().Select(static one => one.Id).Order()];
        reply.Array(databases.Length);
        foreach (int database in databases)
            reply.Integer(database);
    }

    private void Take(ReplyWriter reply)
    {
        List<(int Database, byte[] Key, byte[] Payload, long ExpiresMs)> taken;
        lock (_gate)
        {
            if (_failure is not null)
                throw new CommandException($"ERR cannot export: {_failure}");
            (taken, _aside, _asideBytes) = (_aside, [], 0);
        }
        reply.Array(4 * taken.Count);
        foreach ((int database, byte[] key, byte[] payload, long expiresMs) in taken)
        {
            reply.Integer(database);
            reply.Bulk(key);
            reply.Bulk(payload);
            reply.Integer(expiresMs);
        }
    }

    private void SetAside(object? session, byte* commands, int length)
    {
        if (session is null)
        {
            Fail("it began within the pipeline of a slow client, which may have written since. Export again");
            return;
        }
        FrameReader reader = default;
        for (
            int at = 0, size;
            at < length && reader.Read(commands + at, length - at, out size) == FrameState.Complete;
            at += size
        )
            SetAside(SessionState.DatabaseOf(session), new CommandFrame(new(commands + at, size), reader.Count));
    }

    private void SetAside(int database, CommandFrame command)
    {
        if (command.Count < 2)
            return;
        if (command[0].Is(FlushProcedure.Name))
            Fail("a client has flushed a database meanwhile. Export again");
        else if (command[0].SequenceEqual(StreamFunctions.Write))
            SetAside(database, command[1]);
        else if (_server.Table.Find(command[0]) is { Writes: true } entry)
        {
            // Of a command with several keys, every argument is taken for one.
            bool hasOne =
                AddedCommands.WithEngines.GetValueOrDefault(entry.Name) is
                { FirstKey: 1, LastKey: 1, KeySpecifications.Length: 1 };
            int at = 0;
            foreach (ReadOnlySpan<byte> word in command)
                if (at++ > 0 && (at == 2 || !hasOne))
                    SetAside(database, word);
        }
    }

    private void SetAside(int database, ReadOnlySpan<byte> key)
    {
        UInt128 note = XxHash128.HashToUInt128(key, seed: database);
        lock (_gate)
            if (_failure is not null || _noted.Contains(note))
                return;
        (byte[] name, byte[] payload, long expiresMs, string? failure) = (key.ToArray(), [], 0, null);
        try
        {
            if (_server.Engine.HasKey(database, name))
                payload = DumpCommands.PayloadOf(_server.Engine, database, key, out expiresMs) ?? [];
        }
        catch (Exception e) when (e is NotSupportedException or InvalidOperationException)
        {
            failure = e.Message;
        }
        lock (_gate)
        {
            if (_failure is not null || !_noted.Add(note))
                return;
            _aside.Add((database, name, payload, expiresMs));
            _asideBytes += name.Length + payload.Length + NoteBytes;
            if (_aside.Count > 1 && _asideBytes + ((long)NoteBytes * _noted.Count) > BytesMax)
                failure = $"writers have changed more than {BytesMax >> 20} MiB ahead of it. Export at a quieter time";
            if (failure is not null)
                Fail(failure);
        }
    }

    private void Fail(string why)
    {
        lock (_gate)
            (_failure, _noted, _aside) = (_failure ?? why, [], []);
        _server.Gate.BeforeCommands -= SetAside;
    }
}
