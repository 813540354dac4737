using System.Text;
using Garnet.networking;
using Rum.KeyValue.Access;
using Rum.KeyValue.Channels;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Events;
using Rum.KeyValue.Lookups;
using Rum.KeyValue.Network;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Sessions;

/// <summary>
/// A client's connection, in front of the engine's session. What the engine does as Redis does goes on to it in one
/// piece, as many commands as there are; the rest is carried out here, mostly by asking the engine. One thread at a
/// time.
/// </summary>
internal sealed unsafe partial class ClientSession : IMessageConsumer
{
    private readonly ReplySender _sender;
    private readonly ClientConnection? _connection;
    private readonly Func<INetworkSender, IMessageConsumer> _open;
    private readonly ReplyWriter _reply;
    private readonly CommandFigures.Batch _batch;
    private readonly LookupCounter _lookups;
    private FrameReader _reader;
    private Transaction? _transaction;
    private Subscriber? _subscriber;
    private BatchKind _batchKind;
    private bool _ended,
        _feeds,
        _awaitsCommit;

    /// <summary>A connection; <paramref name="open"/> makes the engine's session for it.</summary>
    public ClientSession(INetworkSender network, Func<INetworkSender, IMessageConsumer> open, ServerContext server)
    {
        _open = open;
        _reply = new ReplyWriter { HasLongScores = server.HasLongScores };
        _connection = network as ClientConnection;
        _socket = _connection?.Socket;
        _batch = new CommandFigures.Batch(server.Commands);
        _lookups = new LookupCounter(server.Lookups, server.Engine);
        _sender = new ReplySender(network, _lookups);
        Server = server;
        ReadAhead = new ReadAhead(server.Engine, server.Gate);
        Engine = new EngineSession(_sender, open(_sender), server.Gate);
    }

    /// <summary>What all connections share.</summary>
    public ServerContext Server { get; }

    /// <summary>The engine's session for it.</summary>
    public EngineSession Engine { get; private set; }

    /// <summary>For the GETs of the batch or the transaction that is being gathered.</summary>
    public ReadAhead ReadAhead { get; }

    /// <summary>The client's subscriptions.</summary>
    public Subscriber Subscriber => _subscriber ??= new Subscriber(_sender, Server.Broker, _reply);

    /// <summary>The export that the client has begun, which ends with the connection.</summary>
    public Export? Export { get; set; }

    /// <summary>The database that is selected.</summary>
    public int Database { get; set; }

    /// <summary>Whether the client asked for RESP3.</summary>
    public bool IsResp3
    {
        get => _reply.IsResp3;
        set => _reply.IsResp3 = value;
    }

    private bool IsSubscribed => _subscriber is { IsSubscribed: true };

    /// <inheritdoc/>
    public int TryConsumeMessages(byte* reqBuffer, int bytesRead)
    {
        int passed = 0,
            at = 0;
        _reply.Clear();
        Server.WaitForPulse();
        bool deniesWrites = Server.DeniesWrites,
            hasCold = Server.Engine.HasColdKeys(Database),
            publishes = Server.Events.IsOn,
            grows = false;
        while (at < bytesRead && !_ended)
        {
            FrameState state = _reader.Read(reqBuffer + at, bytesRead - at, out int length);
            if (state == FrameState.Complete)
            {
                CommandEntry? entry =
                    _reader.Count == 0
                        ? null
                        : Server.Table.Find(
                            new ReadOnlySpan<byte>(reqBuffer + at + _reader.NameAt, _reader.NameLength)
                        );
                if (entry is not null)
                    _batch.Count(entry);
                grows |= entry is { NeedsRoom: true };
                var command = new CommandFrame(new ReadOnlySpan<byte>(reqBuffer + at, length), _reader.Count);
                if (
                    entry is not null
                    && _transaction is null
                    && !IsSubscribed
                    && !(publishes && entry.Event is not null)
                    && entry.Accepts(_reader.Count)
                    && !(deniesWrites && entry.NeedsRoom)
                    && entry.Subcommands is null
                    && entry.IsUsual(command)
                    && (entry.Batch == BatchKind.Scores || !entry.NeedsOwn(command, hasCold, IsResp3))
                    && RefusalOf(entry, command) is null
                    && !IsAwaited(entry, command)
                )
                {
                    if (entry.Batch != _batchKind || _lookups.IsFull)
                    {
                        PassBetween(reqBuffer + passed, at - passed);
                        (passed, _batchKind) = (at, entry.Batch);
                    }
                    Note(entry, command);
                    if (entry.IsGet && hasCold)
                        ReadAhead.Add(at + length - passed, _reader.KeyLength);
                    // A single command gains nothing.
                    if (length < bytesRead)
                        Server.Index?.Fetch(new ReadOnlySpan<byte>(reqBuffer + at + _reader.KeyAt, _reader.KeyLength));
                    at += length;
                    continue;
                }
                PassBetween(reqBuffer + passed, at - passed);
                if (_reader.Count > 0)
                    Run(entry, command);
            }
            else
            {
                if (state == FrameState.Partial)
                    break;
                Pass(reqBuffer + passed, at - passed);
                if (state == FrameState.Malformed)
                    Refuse(_reader.Fault);
                else if (!RunLine(new ReadOnlySpan<byte>(reqBuffer + at, bytesRead - at), out length))
                {
                    passed = at;
                    break;
                }
            }
            at += length;
            passed = at;
        }
        Pass(reqBuffer + passed, at - passed);
        _batch.End();
        if (!_ended)
            _sender.Send(_reply.Written);
        if (grows)
            Server.Housekeeper.Brake(Database, at);
        return _ended ? bytesRead : at;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _subscriber?.Dispose();
        Export?.Dispose();
        Engine.Dispose();
    }

    /// <summary>Borrows a session for the command that is being carried out; before anything is asked for it.</summary>
    public Loan Borrow() => new(Server.Engine, Database, SessionState.AskingOf(Engine.Engine) > 0);

    /// <summary>
    /// Whether this client may run a command of the engine; if not, the reply says why. It is asked in a form that the
    /// engine can't carry out, which it sees last: without its strings, or with a wrong one.
    /// </summary>
    public bool MayRun(ReadOnlySpan<byte> command, ReplyWriter reply, ReadOnlySpan<byte> wrong = default)
    {
        CommandWriter question = Engine.Question(wrong.IsEmpty ? 1 : 2).Add(command);
        if (!wrong.IsEmpty)
            question.Add(wrong);
        Reply refusal = Engine.Ask(question);
        bool may = !refusal.Text.StartsWith("NOAUTH"u8) && !refusal.Text.StartsWith("NOPERM"u8);
        if (!may)
            reply.Raw(refusal.Bytes);
        return may;
    }

    /// <summary>Sends what is to be said, and closes the connection behind it.</summary>
    public void EndAfter(ReplyWriter reply)
    {
        _sender.Send(reply.Written);
        Close();
    }

    /// <summary>Has all writes stored before the reply to this command, or to its transaction, is sent.</summary>
    public void CommitBeforeReply() => _awaitsCommit = true;

    /// <summary>Forgets the client's state as if it had just connected.</summary>
    public void StartOver()
    {
        _transaction = null;
        ForgetWatches();
        IsResp3 = false;
        Database = 0;
        Dispose();
        Engine = new EngineSession(_sender, _open(_sender), Server.Gate);
    }

    /// <summary>Carries a command out here.</summary>
    public void RunOwn(CommandEntry entry, CommandFrame command, ReplyWriter reply)
    {
        if (RefusalOf(entry, command) is { } refusal)
        {
            reply.Error(refusal);
            return;
        }
        int before = reply.Written.Length;
        if (entry.Waits)
            ServingThread.MayBlock();
        if (entry.Writes || entry.Name is "exec" or "eval" or "evalsha")
            _connection?.NoteWrite();
        try
        {
            if (!entry.IsUsual(command) && !TryRespell(ref entry, ref command, reply))
                return;
            bool isOwn = NeedsOwn(entry, command);
            if (isOwn && Server.Engine.IsCluster && entry.LastKey != 0 && !IsHere(entry, command, reply))
                return;
            PendingEvent? pending = Server.Events.Begin(entry.Event, Database, command);
            CommandFrame told = pending is not null && entry.Deletes ? Existing(command) : command;
            if (isOwn)
                entry.Own!(this, command, reply);
            else if (entry.Counts)
                RunCounters(command.Bytes, reply);
            else
                reply.Raw(Engine.Ask(command).Bytes);
            Signal(entry, command);
            if (entry.Lookup is { } lookup)
                _lookups.Count(lookup, command, reply.Written[before..], Database);
            if (pending is not { } happened)
                return;
            ReadOnlySpan<byte> said = reply.Written[before..];
            Server.Events.Publish(happened, Database, told, Reply.Take(ref said));
        }
        catch (CommandException e)
        {
            reply.Error(e.Message);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            if (e is not NotSupportedException)
                SessionLog.CommandFailed(Server.Logger, entry.Name, e);
            if (reply.Written.Length == before)
                reply.Error($"ERR {entry.Name} failed: {e.Message}");
            else
                Close();
        }
    }

    /// <summary>
    /// The error for a client that has not logged in, or for a command whose keys or channels the user may not use;
    /// otherwise null. Every path from a client or a script to the engine checks it.
    /// </summary>
    public string? RefusalOf(CommandEntry entry, CommandFrame command) =>
        SessionState.UserOf(Engine.Engine)?.User switch
        {
            null => RefusalWithoutUser(entry),
            ScopedUser { IsRestricted: true } user => Permissions.RefusalOf(user, entry, command),
            _ => null,
        };

    public bool NeedsOwn(CommandEntry entry, CommandFrame command) =>
        entry.NeedsOwn(command, Server.Engine.HasColdKeys(Database), IsResp3);

    // Whether a cluster's server has a command's keys; if not, the reply says which one has.
    private bool IsHere(CommandEntry entry, CommandFrame command, ReplyWriter reply)
    {
        int last = entry.LastKey < 0 ? command.Count - 1 : entry.LastKey;
        CommandWriter question = Engine.Question(2 + last - entry.FirstKey).Add("EXISTS"u8);
        for (int key = entry.FirstKey; key <= last; key++)
            question.Add(command[key]);
        Reply found = Engine.Ask(question);
        if (found.IsError)
            reply.Raw(found.Bytes);
        return !found.IsError;
    }

    // A command that deletes keys, with those that there are.
    private CommandFrame Existing(CommandFrame command)
    {
        IEnumerable<byte[]> keys = DeleteCommands.KeysOf(command).Where(key => Server.Engine.HasKey(Database, key));
        byte[][] words = [command[0].ToArray(), .. keys];
        var existing = new CommandWriter();
        existing.Begin(words.Length);
        foreach (byte[] word in words)
            existing.Add(word);
        return new CommandFrame(existing.Written, words.Length);
    }

    // What has to be known of the commands that go to the engine in one piece.
    private void Note(CommandEntry entry, CommandFrame command)
    {
        _lookups.Expect(entry.Lookup, command);
        _feeds |= entry.FedKey != 0;
        if (entry.Writes)
            _connection?.NoteWrite();
    }

    // What was replied here goes out before what the engine replies.
    private void Pass(byte* commands, int length, bool collects = false)
    {
        if (length == 0 || _ended)
            return;
        collects |= _batchKind != BatchKind.Plain;
        if (!collects || _reply.Written.Length > ServingThread.BufferSize)
            SendReplies();
        ReadAhead.Run(Engine.Engine, Database, new(commands, length));
        if (_batchKind == BatchKind.Counters)
            RunCounters(new(commands, length), _reply);
        else if (collects)
        {
            ReadOnlySpan<byte> replies = Engine.AskAll(new(commands, length));
            _lookups.See(replies);
            if (_batchKind == BatchKind.Plain)
                _reply.Raw(replies);
            else
                while (!replies.IsEmpty)
                    ScoreCommands.OfScores(Reply.Take(ref replies), _reply);
        }
        else
            Engine.Pass(commands, length);
        _lookups.EndBatch(new(commands, length), Database);
        if (_feeds)
            ServeLateWaiters(commands, length);
        _feeds = false;
    }

    // More replies follow, so those of a few commands are not worth a packet of their own.
    private void PassBetween(byte* commands, int length)
    {
        const int FewBytes = 512;
        Pass(commands, length, collects: length <= FewBytes);
    }

    private void SendReplies(bool beforeWaiting = false)
    {
        _sender.Send(_reply.Written);
        _reply.Clear();
        _connection?.SendHeld(onlyIfLarge: !beforeWaiting);
    }

    private void Refuse(string fault)
    {
        _reply.Error($"ERR Protocol error: {fault}");
        EndAfter(_reply);
    }

    private void Close()
    {
        if (_ended)
            return;
        _ended = true;
        _sender.DisposeNetworkSender(waitForSendCompletion: true);
    }

    private void Run(CommandEntry? entry, CommandFrame command)
    {
        // A web page can make a browser send a request whose body holds commands. Each has one of these lines first.
        if (entry is null && command[0].IsAny("POST", "Host:"))
        {
            Server.WarnOfHttp();
            EndAfter(_reply);
        }
        else if (entry is null || entry.FaultOf(command) is not null)
        {
            RefuseForm(entry, entry?.FaultOf(command) ?? Unknown(command));
        }
        else if (RefusalOf(entry, command) is { } refusal)
        {
            _transaction?.Spoil();
            _reply.Error(refusal);
        }
        else if (IsSubscribed && !IsResp3 && ChannelCommands.RefusalToSubscriber(entry.NameOf(command)) is { } unfit)
        {
            _reply.Error(unfit);
        }
        else if (entry.NeedsRoom && Server.DeniesWrites)
        {
            _transaction?.Spoil();
            _reply.Error(ErrorTexts.NoRoom);
        }
        else if (_transaction is not null && entry.NotInTransaction)
        {
            _transaction.Spoil();
            _reply.Error("ERR Command not allowed inside a transaction");
        }
        else if (_transaction is not null && !entry.Immediate)
        {
            Queue(entry, command);
            _reply.Raw("+QUEUED\r\n"u8);
        }
        else if (
            entry.IsUsual(command)
            && !IsSubscribed
            && !IsAwaited(entry, command)
            && !NeedsOwn(entry, command)
            && !(entry.Event is not null && Server.Events.IsOn)
        )
        {
            _batchKind = entry.Batch;
            Note(entry, command);
            fixed (byte* start = command.Bytes)
                Pass(start, command.Bytes.Length);
        }
        else
        {
            // Earlier replies must not wait with it, nor pile up.
            if (entry.Waits || _reply.Written.Length > ServingThread.BufferSize)
                SendReplies(beforeWaiting: entry.Waits);
            RunOwn(entry, command, _reply);
            ServeWaiters();
            if (_awaitsCommit)
                Server.Commits.Wait(Server.Commits.Needed);
            _awaitsCommit = false;
        }
    }

    // As Redis says it, which shows at most 128 letters of the name and of the rest.
    private static string Unknown(CommandFrame command)
    {
        const int shown = 128;
        if (ErrorTexts.OfStreams(command[0]) is { } refusal)
            return refusal;
        var text = new StringBuilder();
        int i = 0;
        foreach (ReadOnlySpan<byte> argument in command)
        {
            if (i++ > 0 && text.Length < shown)
                text.Append('\'').Append(argument.Shown(shown + 1 - text.Length)).Append("' ");
        }
        return $"ERR unknown command '{command[0].Shown(shown)}', with args beginning with: {text}";
    }
}
