using System.Text;
using Garnet.common;
using Garnet.server;
using Garnet.server.ACL;
using Microsoft.Extensions.Logging;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Scripts;

/// <summary>
/// Answers a script's requests. Its commands go through a session that stands in for its client, so they are checked,
/// authorized and published like the client's own. Only for the thread that is alone in the engine.
/// </summary>
internal sealed class ScriptCaller(ServerContext server, LuaInterpreter interpreter)
{
    private const int NoSlot = -1;

    private readonly ReplyWriter _reply = new() { HasLongScores = server.HasLongScores };
    private readonly CommandFigures.Batch _calls = new(server.Commands);
    private ClientSession? _session;
    private UserHandle? _ownUser;

    // Of the running script.
    private Script _script = null!;
    private bool _readsOnly;
    private byte _asking;
    private int _slot;

    /// <summary>Before each script. False: another server of the cluster has its keys, and the reply says so.</summary>
    public bool TryStandIn(ClientSession client, Script script, ScriptInput input, bool readsOnly, ReplyWriter reply)
    {
        (_script, _readsOnly, _slot) = (script, readsOnly || script.NoWrites, NoSlot);
        _asking = SessionState.AskingOf(client.Engine.Engine);
        _session ??= new ClientSession(new NoNetwork(), sender => server.Engine.OpenOwn(sender), server);
        EngineSession engine = _session.Engine;
        _ownUser ??= SessionState.UserOf(engine.Engine);
        if (_session.Database != client.Database)
        {
            SessionState.SetUser(engine.Engine, _ownUser);
            Reply selected = engine.Ask(engine.Question(2).Add("SELECT"u8).Add(client.Database));
            _session.Database = selected.IsOk
                ? client.Database
                : throw new InvalidOperationException(selected.ToString());
        }
        if (server.Engine.IsCluster && input.Keys > 0 && !HasKeys(engine, input, reply))
            return false;
        SessionState.SetUser(engine.Engine, SessionState.UserOf(client.Engine.Engine));
        return true;
    }

    /// <inheritdoc cref="LuaInterpreter.Answer"/>
    public ReadOnlySpan<byte> Answer(ScriptEvent request, CommandFrame words, bool inResp3)
    {
        _reply.Clear();
        if (request == ScriptEvent.Call)
            Call(words, inResp3);
        else if (request == ScriptEvent.CheckAcl)
            CheckAcl(words);
        else if (request == ScriptEvent.Sha1)
            Hash(words[0]);
        else
            Log(words);
        return _reply.Written;
    }

    private bool HasKeys(EngineSession engine, ScriptInput input, ReplyWriter reply)
    {
        SessionState.SetUser(engine.Engine, _ownUser!);
        SessionState.SetAsking(engine.Engine, _asking);
        CommandWriter question = engine.Question(1 + input.Keys).Add("EXISTS"u8);
        var words = new CommandFrame.Enumerator(input.Words);
        for (int i = 0; i < input.Keys && words.MoveNext(); i++)
            question.Add(words.Current);
        _slot = HashSlotUtils.HashSlot(words.Current);
        Reply found = engine.Ask(question);
        if (found.IsError)
            reply.Raw(found.Bytes);
        return !found.IsError;
    }

    private void Call(CommandFrame command, bool inResp3)
    {
        CommandEntry? entry = server.Table.Find(command[0]);
        if (RefusalOf(entry, command) is { } refusal)
        {
            _reply.Error(refusal);
            return;
        }
        object engine = _session!.Engine.Engine;
        if (_session.IsResp3 != inResp3)
            SessionState.SetProtocol(engine, inResp3 ? (byte)3 : (byte)2);
        _reply.IsResp3 = _session.IsResp3 = inResp3;
        SessionState.SetAsking(engine, _asking);
        _calls.Count(entry!);
        _session.RunOwn(entry!, command, _reply);
        _calls.End();
        if (_reply.Written is [(byte)'-', .. var text, _, _])
        {
            string error = ScriptErrors.Of(ErrorTexts.Of(text));
            _reply.Clear();
            _reply.Error(error);
        }
    }

    private string? RefusalOf(CommandEntry? entry, CommandFrame command)
    {
        if (entry is null)
            return ScriptErrors.Unknown;
        if (entry.FaultOf(command) is { } fault)
            return fault.StartsWith("ERR unknown", StringComparison.Ordinal)
                ? ScriptErrors.Unknown
                : ScriptErrors.WrongCount;
        if (entry.NotInScripts && !IsHarmless(entry, command))
            return "ERR This Redis command is not allowed from script";
        // Redis counts what it would send to replicas as a write.
        if (_readsOnly && (entry.Writes || entry.Name is "publish" or "spublish" or "pfcount"))
            return "ERR Write commands are not allowed from read-only scripts.";
        // A script that has begun to write may go on, or it would be left half done. A shebang's flags were checked.
        if (entry.NeedsRoom && !interpreter.HasWritten && !_script.HasShebang && server.DeniesWrites)
            return ErrorTexts.NoRoom;
        if (!_script.AllowsCrossSlot && server.Engine.IsCluster && !IsInSlot(entry, command))
            return "ERR Script attempted to access keys that do not hash to the same slot";
        if (entry.Writes && !interpreter.TryBeginWrite())
            return "ERR the script is being stopped";
        return null;
    }

    // HELP, and CLUSTER where it can only say that there is none.
    private bool IsHarmless(CommandEntry entry, CommandFrame command) =>
        entry.Subcommands is not null
        && (command[1].Is("HELP") || (entry.Name == "cluster" && !server.Engine.IsCluster && !command[1].Is("RESET")));

    // The engine checks that the other keys of a command have the slot of its first.
    private bool IsInSlot(CommandEntry entry, CommandFrame command)
    {
        int at = EngineCommands.FirstKeyOf(entry.Name);
        if (at == 0 || at >= command.Count)
            return true;
        int slot = HashSlotUtils.HashSlot(command[at]);
        if (_slot == NoSlot)
            _slot = slot;
        return slot == _slot;
    }

    private void CheckAcl(CommandFrame command)
    {
        if (server.Table.Find(command[0]) is not { } entry)
        {
            _reply.Error("ERR Invalid command passed to redis.acl_check_cmd()");
            return;
        }
        bool isRefused = entry.Accepts(command.Count) && _session!.RefusalOf(entry, command) is not null;
        RespCommand? right = EngineCommands.RightFor(entry.Name, command);
        bool may = !isRefused && (right is null || SessionState.MayRun(_session!.Engine.Engine, right.Value));
        _reply.Raw(may ? "#t\r\n"u8 : "#f\r\n"u8);
    }

    private void Hash(ReadOnlySpan<byte> text)
    {
        Span<char> sha = stackalloc char[Script.ShaDigits];
        Script.HashOf(text, sha);
        _reply.Bulk(sha.ToString());
    }

    // The first word is Redis' level.
    private void Log(CommandFrame words)
    {
        LogLevel level = words[0][0] switch
        {
            (byte)'3' => LogLevel.Warning,
            (byte)'2' => LogLevel.Information,
            _ => LogLevel.Debug,
        };
        if (server.Logger.IsEnabled(level))
        {
            string text = string.Join(' ', words.ToArrays().Skip(1).Select(Encoding.UTF8.GetString));
            ScriptLog.Line(server.Logger, level, _script.Sha, text);
        }
        _reply.Ok();
    }
}
