using Garnet.server;
using Garnet.server.ACL;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Scripts;

/// <summary>
/// Runs scripts as Redis does: one at a time, while no other client does anything. The engine runs their Lua; their
/// commands come back here and go the way of a client's, so that all that is mended for clients is for scripts, too.
/// </summary>
internal sealed class ScriptHost
{
    /// <summary>A script that takes longer is ended: all other clients wait for it.</summary>
    public static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(30);

    private readonly ServerContext _server;
    private readonly CommandWriter _command = new();
    private readonly ReplyWriter _reply = new();

    // The engine's session that runs Lua, and the client that stands in for the one whose script it is. These and all
    // that follows belong to who is alone in the engine.
    private EngineSession? _lua;
    private ClientSession? _caller;
    private IClusterSession? _cluster;
    private UserHandle? _ownUser;
    private byte _asking;
    private bool _hasWritten;
    private string? _lastError;

    /// <summary>Before the first client.</summary>
    public ScriptHost(ServerContext server)
    {
        _server = server;
        Sandbox.Prepare();
        server.Engine.Register.NewProcedure(ScriptProcedure.Call, () => new ScriptProcedure(Call));
        server.Engine.Register.NewProcedure(ScriptProcedure.May, () => new ScriptProcedure(May));
    }

    /// <summary>EVAL and EVALSHA.</summary>
    public static IEnumerable<CommandEntry> Commands => [new("eval", -3, Run), new("evalsha", -3, Run)];

    private static void Run(ClientSession client, CommandFrame command, ReplyWriter reply)
    {
        object session = client.Engine.Engine;
        byte asking = SessionState.AskingOf(session);
        SessionState.SetAsking(session, 0);
        // The second says why not, and takes as long as a short script.
        if (
            !SessionState.MayRun(session, command[0].Is("eval") ? RespCommand.EVAL : RespCommand.EVALSHA)
            && !client.MayRun(command[0], reply)
        )
            return;
        using (client.Server.Gate.EnterAlone())
            client.Server.Scripts.Run(client, asking, command, reply);
    }

    private void Run(ClientSession client, byte asking, CommandFrame command, ReplyWriter reply)
    {
        // It may do nothing but run scripts: a command that found a way around this class would be refused.
        _lua ??= _server.Engine.OpenOwn(0, RespAclCategories.Scripting, RespAclCategories.Custom);
        _cluster ??= SessionState.ClusterOf(_lua.Engine);
        StandIn(client);
        (_asking, _hasWritten, _lastError) = (asking, false, null);
        SessionState.SetAsking(_lua.Engine, asking);
        SessionState.SetProtocol(_lua.Engine, client.IsResp3 ? (byte)3 : (byte)2);
        // Without keys any server of a cluster runs it, but the engine would take what follows for one.
        SessionState.ClusterOf(_lua.Engine) = command[2] is [(byte)'0'] ? null : _cluster;
        Reply result = _lua.Ask(command);
        // The engine puts words in front of a command's error, and clients go by the first one.
        if (
            result.IsError
            && _lastError is not null
            && result.ToString() == $"ERR Lua encountered an error: {_lastError}"
        )
            reply.Error(_lastError);
        else
            reply.Raw(result.Bytes);
    }

    private void StandIn(ClientSession client)
    {
        _caller ??= new ClientSession(new NoNetwork(), sender => _server.Engine.OpenOwn(sender), _server);
        EngineSession engine = _caller.Engine;
        _ownUser ??= SessionState.UserOf(engine.Engine);
        if (_caller.Database != client.Database)
        {
            SessionState.SetUser(engine.Engine, _ownUser);
            Reply selected = engine.Ask(engine.Question(2).Add("SELECT"u8).Add(client.Database));
            _caller.Database = selected.IsOk
                ? client.Database
                : throw new InvalidOperationException(selected.ToString());
        }
        SessionState.SetUser(engine.Engine, SessionState.UserOf(client.Engine.Engine));
    }

    private CommandFrame FrameOf(scoped ref CustomProcedureInput input)
    {
        int count = input.parseState.Count;
        _command.Clear();
        _command.Begin(count);
        for (int i = 0; i < count; i++)
            _command.Add(input.parseState.GetArgSliceByRef(i).ReadOnlySpan);
        return new CommandFrame(_command.Written, count);
    }

    private ReadOnlySpan<byte> Call(ref CustomProcedureInput input)
    {
        CommandFrame command = FrameOf(ref input);
        CommandEntry? entry = _server.Table.Find(command[0]);
        _reply.Clear();
        if (RefusalOf(entry, command) is { } refusal)
        {
            _reply.Error(refusal);
        }
        else
        {
            _hasWritten |= entry!.Writes;
            _reply.IsResp3 = _caller!.IsResp3 = input.RespVersion == 3;
            SessionState.SetProtocol(_caller.Engine.Engine, input.RespVersion);
            SessionState.SetAsking(_caller.Engine.Engine, _asking);
            _caller.RunOwn(entry, command, _reply);
        }
        if (_reply.Written is [(byte)'-', .. var text, _, _])
        {
            _lastError = ErrorTexts.Of(text);
            _reply.Clear();
            _reply.Error(_lastError);
        }
        return _reply.Written;
    }

    // As in Redis, a script that has begun to write may go on without room: it would be left half done.
    private string? RefusalOf(CommandEntry? entry, CommandFrame command) =>
        entry is null ? "ERR unknown command ''"
        : entry.NotInScripts ? "ERR This Redis command is not allowed from script"
        : entry.NeedsRoom && !_hasWritten && _server.DeniesWrites ? ErrorTexts.NoRoom
        : entry.FaultOf(command);

    private ReadOnlySpan<byte> May(ref CustomProcedureInput input)
    {
        string name = input.parseState.GetString(0).ToUpperInvariant(),
            withNext = input.parseState.Count > 1 ? $"{name}|{input.parseState.GetString(1).ToUpperInvariant()}" : "";
        RespCommandsInfo.TryGetRespCommandsInfo(
            out IReadOnlyDictionary<string, RespCommandsInfo> all,
            externalOnly: true
        );
        RespCommandsInfo? info = all.GetValueOrDefault(name);
        info = info?.SubCommands?.FirstOrDefault(one => one.Name == withNext) ?? info;
        CommandFrame command = FrameOf(ref input);
        bool isRefused =
            _server.Table.Find(command[0]) is { } entry
            && entry.Accepts(command.Count)
            && _caller!.RefusalOf(entry, command) is not null;
        return info is not null && !isRefused && SessionState.MayRun(_caller!.Engine.Engine, info.Command)
            ? ":1\r\n"u8
            : ":0\r\n"u8;
    }
}
