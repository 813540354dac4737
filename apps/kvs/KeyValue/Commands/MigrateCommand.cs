using System.Text;
using Rum.KeyValue.Dumps;
using Rum.KeyValue.Network;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>
/// MIGRATE to any Redis-compatible server. As in Redis, other clients wait meanwhile. Between the servers of a cluster
/// the engine does it.
/// </summary>
internal sealed class MigrateCommand
{
    private const int TimeoutMsDefault = 1000;

    private readonly byte[][] _words;
    private ArraySegment<byte[]> _keys,
        _credentials = [];
    private bool _copies,
        _replaces;

    private MigrateCommand(byte[][] words) => (_words, _keys) = (words, new(words, 3, 1));

    public static IEnumerable<CommandEntry> All => [new("migrate", -6, Run)];

    private static void Run(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        if (session.Server.Engine.IsCluster)
            reply.Raw(session.Engine.Ask(command).Bytes);
        else if (session.MayRun(command[0], reply))
            new MigrateCommand(command.ToArrays()).Run(session, reply);
    }

    private void Run(ClientSession session, ReplyWriter reply)
    {
        string? error = ReadOptions();
        if (error is not null || !Numbers.TryRead(_words[5], out long timeoutMs) || !Numbers.TryRead(_words[4], out _))
        {
            reply.Error(error ?? ErrorTexts.NoInteger);
            return;
        }
        ServingThread.MayBlock();
        using (session.Server.Gate.EnterAlone())
        {
            byte[][] keys = [.. _keys.Where(key => session.Server.Engine.HasKey(session.Database, key))];
            error = keys.Length == 0 ? null : Move(session, keys, timeoutMs <= 0 ? TimeoutMsDefault : timeoutMs);
            if (error is not null)
                reply.Error(error);
            else
                reply.Simple(keys.Length == 0 ? "NOKEY" : "OK");
        }
    }

    private string? ReadOptions()
    {
        for (int i = 6; i < _words.Length; i++)
        {
            int credentials =
                _words[i].Is("AUTH") ? 1
                : _words[i].Is("AUTH2") ? 2
                : 0;
            if (_words[i].Is("COPY"))
                _copies = true;
            else if (_words[i].Is("REPLACE"))
                _replaces = true;
            else if (credentials > 0 && i + credentials < _words.Length)
                (_credentials, i) = (new(_words, i + 1, credentials), i + credentials);
            else if (!_words[i].Is("KEYS"))
                return ErrorTexts.Syntax;
            else if (_words[3].Length > 0)
                return "ERR When using MIGRATE KEYS option, the key argument must be set to the empty string";
            else
                (_keys, i) = (new(_words, i + 1, _words.Length - i - 1), _words.Length);
        }
        return null;
    }

    private string? Move(ClientSession session, byte[][] keys, long timeoutMs)
    {
        string? refusal = null;
        try
        {
            using var target = new RespClient(
                Encoding.UTF8.GetString(_words[1]),
                Numbers.TryRead(_words[2], out long port) ? (int)Math.Clamp(port, -1, int.MaxValue) : -1,
                TimeSpan.FromMilliseconds(Math.Min(timeoutMs, int.MaxValue))
            );
            if (_credentials.Count > 0)
            {
                CommandWriter auth = target.Queue(1 + _credentials.Count).Add("AUTH"u8);
                foreach (byte[] word in _credentials)
                    auth.Add(word);
                refusal = RefusalOf(target);
            }
            target.Queue(2).Add("SELECT"u8).Add(_words[4]);
            if ((refusal ??= RefusalOf(target)) is null)
                foreach (byte[] key in keys)
                    refusal = Send(session, key, target) is { } refused ? refusal ?? refused : refusal;
        }
        catch (IOException)
        {
            return "IOERR error or timeout reading to target instance";
        }
        return refusal is null ? null : $"ERR Target instance replied with error: {refusal}";
    }

    private string? Send(ClientSession session, byte[] key, RespClient target)
    {
        if (DumpCommands.PayloadOf(session.Server.Engine, session.Database, key, out long expiresMs) is not { } payload)
            return null;
        long leftMs =
            expiresMs == RdbEntry.Never ? 0 : Math.Max(1, expiresMs - DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        CommandWriter restore = target.Queue(_replaces ? 5 : 4).Add("RESTORE"u8).Add(key).Add(leftMs).Add(payload);
        if (_replaces)
            restore.Add("REPLACE"u8);
        string? refusal = RefusalOf(target);
        if (refusal is not null || _copies)
            return refusal;
        EngineSession engine = session.Server.Engine.Borrow(session.Database);
        engine.Ask(engine.Question(2).Add("DEL"u8).Add(key));
        session.Server.Engine.Return(engine, session.Database);
        return null;
    }

    private static string? RefusalOf(RespClient target)
    {
        try
        {
            target.Read();
            return null;
        }
        catch (InvalidOperationException e)
        {
            return e.Message;
        }
    }
}
