using System.Collections.Frozen;
using Garnet.common;
using Garnet.server;
using static Garnet.server.RespAclCategories;

namespace Rum.KeyValue.Engine;

/// <summary>
/// What COMMAND says of the commands that the engine lacks. Clients of a cluster send no command that it leaves out,
/// and find the keys by it.
/// </summary>
internal static class AddedCommands
{
    public static IReadOnlyList<RespCommandsInfo> All { get; } =
    [
        Of("COPY", -3, KeySpace | Write | Slow, keys: 2),
        Of("MOVE", 3, KeySpace | Write | Fast, keys: 1),
        Of("RANDOMKEY", 1, KeySpace | Read | Slow),
        Of("SORT", -2, Write | Set | SortedSet | List | Slow | Dangerous, keys: 1),
        Of("SORT_RO", -2, Read | Set | SortedSet | List | Slow | Dangerous, keys: 1),
        Of("XADD", -5, RespAclCategories.Stream | Write | Fast, keys: 1),
        Of("XLEN", 2, RespAclCategories.Stream | Read | Fast, keys: 1),
        Of("XRANGE", -4, RespAclCategories.Stream | Read | Slow, keys: 1),
        Of("XREVRANGE", -4, RespAclCategories.Stream | Read | Slow, keys: 1),
        Of("LOLWUT", -1, Read | Fast),
        Of("RESET", 1, Connection | Fast),
        Of("SHUTDOWN", -1, Admin | Slow | Dangerous),
        Of("SUNSUBSCRIBE", -1, PubSub | Slow),
        Of("WAIT", 3, Connection | Slow),
        OfScript("EVAL_RO"),
        OfScript("EVALSHA_RO"),
        Of("RUM.EXPORT", 2, KeySpace | Read | Slow),
    ];

    /// <summary>The engine's own, except expiries of members, whose changes a restart would lose.</summary>
    public static IEnumerable<RespCommandsInfo> OfEngine =>
        RespCommandsInfo.TryGetRespCommandsInfo(
            out IReadOnlyDictionary<string, RespCommandsInfo> engines,
            externalOnly: true
        )
            ? engines.Values.Where(static it => it.Name is not ("ZEXPIRE" or "ZPEXPIRE" or "ZEXPIREAT" or "ZPEXPIREAT"))
            : throw new InvalidOperationException("Cannot read the engine's command table.");

    /// <summary>These and the engine's own, by their names in whatever case.</summary>
    public static FrozenDictionary<string, RespCommandsInfo> WithEngines { get; } =
        OfEngine.Concat(All).ToFrozenDictionary(static info => info.Name, StringComparer.OrdinalIgnoreCase);

    /// <summary>The engine describes only what is registered. It never gets one of these to run.</summary>
    public static void Register(RegisterApi engine)
    {
        foreach (RespCommandsInfo info in All)
            engine.NewProcedure(info.Name, static () => new Unreachable(), info);
    }

    private static RespCommandsInfo Of(string name, int arity, RespAclCategories categories, int keys = 0) =>
        new()
        {
            Name = name,
            Arity = arity,
            AclCategories = categories,
            Flags =
                (categories.HasFlag(Write) ? RespCommandFlags.Write : 0)
                | (categories.HasFlag(Read) ? RespCommandFlags.ReadOnly : 0)
                | (categories.HasFlag(Fast) ? RespCommandFlags.Fast : 0),
            FirstKey = Math.Sign(keys),
            LastKey = keys,
            Step = Math.Sign(keys),
            KeySpecifications =
                keys == 0 ? [] : [KeysFrom(1, new FindKeysRange(keys - 1, 1, 0), categories.HasFlag(Write))],
        };

    private static RespCommandsInfo OfScript(string name) =>
        new()
        {
            Name = name,
            Arity = -3,
            AclCategories = Scripting | Slow,
            Flags = RespCommandFlags.ReadOnly | RespCommandFlags.NoScript | RespCommandFlags.MovableKeys,
            KeySpecifications = [KeysFrom(2, new FindKeysKeyNum(0, 1, 1), writes: false)],
        };

    private static RespCommandKeySpecification KeysFrom(int index, KeySpecMethodBase find, bool writes) =>
        new()
        {
            BeginSearch = new BeginSearchIndex(index),
            FindKeys = find,
            Flags = writes
                ? KeySpecificationFlags.RW | KeySpecificationFlags.Update
                : KeySpecificationFlags.RO | KeySpecificationFlags.Access,
        };

    private sealed class Unreachable : CustomProcedure
    {
        public override bool Execute<TGarnetApi>(
            TGarnetApi garnetApi,
            ref CustomProcedureInput procInput,
            ref MemoryResult<byte> output
        ) => false;
    }
}
