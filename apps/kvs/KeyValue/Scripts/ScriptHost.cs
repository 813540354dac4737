using System.Buffers;
using System.Text;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Scripts;

/// <summary>Keeps and runs scripts as Redis does: one at a time, while no other client does anything.</summary>
internal sealed class ScriptHost : IDisposable
{
    private const int CacheMiBMax = 64;

    // All other clients wait for a script.
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(30);

    private readonly ServerContext _server;
    private readonly ScriptCache _cache = new(CacheMiBMax << 20);
    private readonly LuaInterpreter _interpreter = new(TimeMax);
    private readonly ScriptCaller _caller;
    private readonly LuaInterpreter.Answer _answer;

    public ScriptHost(ServerContext server)
    {
        _server = server;
        _caller = new ScriptCaller(server, _interpreter);
        _answer = _caller.Answer;
    }

    /// <summary>The script of a SHA-1 in either case, or null.</summary>
    public Script? Find(ReadOnlySpan<byte> name)
    {
        Span<char> sha = stackalloc char[Script.ShaDigits];
        return name.Length == sha.Length && Ascii.ToLower(name, sha, out _) == OperationStatus.Done
            ? _cache.Find(sha)
            : null;
    }

    /// <summary>The script of a source, for EVAL. Null: it does not compile, and the reply has the error.</summary>
    public Script? Prepare(ReadOnlySpan<byte> source, ReplyWriter reply)
    {
        Span<char> sha = stackalloc char[Script.ShaDigits];
        Script.HashOf(source, sha);
        if (_cache.Find(sha) is { } known)
            return known;
        using EngineGate.Alone alone = _server.Gate.EnterAlone();
        Script? script = Compile(source, sha.ToString(), reply);
        if (script is not null)
            _cache.Remember(script);
        return script;
    }

    /// <summary>SCRIPT LOAD.</summary>
    public void Load(ReadOnlySpan<byte> source, ReplyWriter reply)
    {
        Span<char> sha = stackalloc char[Script.ShaDigits];
        Script.HashOf(source, sha);
        if (_cache.FindLoaded(sha) is { } known)
        {
            reply.Bulk(known.ShaBytes);
            return;
        }
        using EngineGate.Alone alone = _server.Gate.EnterAlone();
        if (Compile(source, sha.ToString(), reply) is not { } script)
            return;
        if (_cache.TryLoad(script))
            reply.Bulk(script.ShaBytes);
        else
            reply.Error($"ERR loaded scripts would exceed {CacheMiBMax} MiB; use SCRIPT FLUSH, or EVAL");
    }

    /// <summary>SCRIPT FLUSH.</summary>
    public void Flush()
    {
        using EngineGate.Alone alone = _server.Gate.EnterAlone();
        _cache.Clear();
        _interpreter.Reset();
    }

    /// <inheritdoc cref="LuaInterpreter.Kill"/>
    public string? Kill() => _interpreter.Kill();

    /// <summary>Runs a script for a client. <paramref name="readsOnly"/> is for EVAL_RO.</summary>
    public void Run(ClientSession client, Script script, ScriptInput input, bool readsOnly, ReplyWriter reply)
    {
        if (RefusalOf(script, readsOnly) is { } refusal)
        {
            reply.Error(refusal);
            return;
        }
        using EngineGate.Alone alone = _server.Gate.EnterAlone();
        if (_caller.TryStandIn(client, script, input, readsOnly, reply))
            _interpreter.Run(script, input, _answer, reply);
    }

    /// <inheritdoc/>
    public void Dispose() => _interpreter.Dispose();

    private string? RefusalOf(Script script, bool readsOnly) =>
        script switch
        {
            { HasShebang: false } => null,
            { NoWrites: false, AllowsOom: false } when _server.DeniesWrites => ErrorTexts.NoRoom,
            { NoCluster: true } when _server.Engine.IsCluster =>
                "ERR Can not run script on cluster, 'no-cluster' flag is set.",
            { NoWrites: false } when readsOnly => "ERR Can not execute a script with write flag using *_ro command.",
            _ => null,
        };

    private Script? Compile(ReadOnlySpan<byte> source, string sha, ReplyWriter reply)
    {
        if (Script.Parse(source, sha, out string? error) is { } script)
            return _interpreter.TryCompile(script, reply) ? script : null;
        reply.Error(error!);
        return null;
    }
}
