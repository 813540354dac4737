using System.Text;
using Garnet.server;
using Rum.Core.Configuration;
using Rum.KeyValue.Events;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Sessions;

namespace Rum.KeyValue.Commands;

/// <summary>CONFIG with the settings that Redis's users change while a server runs; the engine has others.</summary>
internal static class ConfigCommand
{
    // Parse returns what sets the value, or null for a value that is wrong. Without it an option is immutable.
    private sealed record Option(Func<ServerContext, string> Read, Func<ServerContext, string, Action?>? Parse = null);

    private static readonly Dictionary<string, Option> s_options = new()
    {
        ["maxmemory"] = new(static server => $"{server.Limit.Max}", ParseMemory),
        ["maxmemory-policy"] = Only("noeviction"),
        ["maxclients"] = new(static server => $"{server.ClientsMax}"),
        ["requirepass"] = new(
            static server => server.Password,
            static (server, value) => () => server.SetPassword(value)
        ),
        ["notify-keyspace-events"] = new(static server => server.Events.Classes.ToString(), ParseEvents),
        ["databases"] = new(static server => $"{server.Engine.DatabasesMax}"),
        ["appendonly"] = Only("yes"),
        ["sg-get"] = Only("no"),
        ["latency-monitor-threshold"] = Only("0"),
    };

    // The engine would resize what --memory has shared out, and move its index.
    private static readonly string[] s_sizes = ["index", "memory", "readcache-memory"];

    public static IEnumerable<CommandEntry> All => [new("config", -2, Run)];

    private static void Run(ClientSession session, CommandFrame command, ReplyWriter reply)
    {
        string[] words = [.. command.ToArrays().Select(Encoding.UTF8.GetString)];
        string what = words[1].ToLowerInvariant();
        if (!session.MayRun(what == "get" ? RespCommand.CONFIG_GET : RespCommand.CONFIG_SET, $"config|{what}", reply))
            return;
        if (what is "get" && words.Length > 2)
            Get(session, words[2..], reply);
        else if (what is "set" && words.Length > 3 && words.Length % 2 == 0)
            Set(session, words[2..], reply);
        else if (what is "resetstat" && words.Length == 2)
        {
            session.Server.Lookups.Reset();
            session.Server.Commands.Reset();
            session.Server.Traffic.Reset();
            foreach ((_, Engine.KeyCensus census) in session.Server.Engine.Censuses)
                census.ResetExpired();
            reply.Ok();
        }
        else if (what is "rewrite" && words.Length == 2)
            reply.Error("ERR The server is running without a config file");
        else if (what is "get" or "set" or "resetstat" or "rewrite")
            reply.Error($"ERR wrong number of arguments for 'config|{what}' command");
        else
            reply.Error($"ERR unknown subcommand '{words[1]}'. Try CONFIG HELP.");
    }

    private static void Get(ClientSession session, string[] patterns, ReplyWriter reply)
    {
        SortedDictionary<string, string> found = new(StringComparer.Ordinal);
        CommandWriter question = session.Engine.Question(2 + patterns.Length).Add("CONFIG"u8).Add("GET"u8);
        foreach (string pattern in patterns)
            question.Add(Encoding.UTF8.GetBytes(pattern));
        Reply engine = session.Engine.Ask(question);
        ReadOnlySpan<byte> rest = engine.IsError ? default : engine.Elements;
        while (!rest.IsEmpty)
            found[Reply.Take(ref rest).ToString()] = Reply.Take(ref rest).ToString();
        foreach ((string name, Option option) in s_options)
        {
            if (patterns.Any(pattern => System.IO.Enumeration.FileSystemName.MatchesSimpleExpression(pattern, name)))
                found[name] = option.Read(session.Server);
        }
        reply.Map(found.Count);
        foreach ((string name, string value) in found)
        {
            reply.Bulk(name);
            reply.Bulk(value);
        }
    }

    // All values are checked before any is set.
    private static void Set(ClientSession session, string[] pairs, ReplyWriter reply)
    {
        Action? own = null;
        List<string> ofEngine = [];
        for (int i = 0; i < pairs.Length; i += 2)
        {
            string name = pairs[i].ToLowerInvariant();
            if (!s_options.TryGetValue(name, out Option? option) && !s_sizes.Contains(name))
                ofEngine.AddRange(name, pairs[i + 1]);
            else if (option?.Parse?.Invoke(session.Server, pairs[i + 1]) is { } set)
                own += set;
            else
            {
                string fault = option?.Parse is null ? "can't set immutable config" : "argument couldn't be parsed";
                reply.Error($"ERR CONFIG SET failed (possibly related to argument '{name}') - {fault}");
                return;
            }
        }
        if (ofEngine.Count > 0 && SetInEngine(session, ofEngine) is { } refusal)
        {
            reply.Error(refusal);
            return;
        }
        own?.Invoke();
        reply.Ok();
    }

    private static string? SetInEngine(ClientSession session, List<string> pairs)
    {
        CommandWriter question = session.Engine.Question(2 + pairs.Count).Add("CONFIG"u8).Add("SET"u8);
        foreach (string word in pairs)
            question.Add(Encoding.UTF8.GetBytes(word));
        Reply answer = session.Engine.Ask(question);
        return answer.IsOk ? null : answer.ToString();
    }

    private static Option Only(string only) =>
        new(_ => only, (_, value) => only.Equals(value, StringComparison.OrdinalIgnoreCase) ? static () => { } : null);

    private static Action? ParseMemory(ServerContext server, string value) =>
        ByteSize.TryParse(value, out long bytes) ? () => server.Limit.Max = bytes : null;

    private static Action? ParseEvents(ServerContext server, string value) =>
        KeyEventClasses.TryParse(value, out KeyEventClasses classes) ? () => server.Events.Classes = classes : null;
}
