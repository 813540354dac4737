using System.Reflection;
using System.Text;
using Garnet.server;
using KeraLua;

namespace Rum.KeyValue.Scripts;

/// <summary>
/// Has scripts call <see cref="ScriptProcedure"/> for each command. The engine makes a script's surroundings by a chunk
/// of Lua that it keeps for the whole process, and builds <c>redis.call</c> there of a global function; this puts a
/// chunk in its place that changes the function first. Scripts can't reach those globals.
/// </summary>
internal static class Sandbox
{
    private const BindingFlags Members = BindingFlags.Static | BindingFlags.NonPublic;

    // Each function returns its result and an error. Numbers are written as Redis does it: this Lua would make "5.0" of
    // 10 / 2. The engine refuses false in words, but takes nil for broken RESP.
    private const string Before = $"""
        local call, check = garnet_call, garnet_acl_check_cmd
        local kind, format, pack, unpack = math.type, string.format, table.pack, table.unpack
        garnet_call = function(...)
            local words = pack(...)
            if words.n == 0 then return call() end
            for i = 2, words.n do
                if kind(words[i]) == 'float' then words[i] = format('%.17g', words[i]) end
                if words[i] == nil then words[i] = false end
            end
            return call('{ScriptProcedure.Call}', unpack(words, 1, words.n))
        end
        garnet_acl_check_cmd = function(...)
            local _, fault = check(...)
            if fault then return nil, fault end
            return call('{ScriptProcedure.May}', ...) == 1
        end
        """;

    private static readonly Lazy<bool> s_changed = new(Change);

    /// <summary>Before the first client.</summary>
    public static void Prepare() => _ = s_changed.Value;

    private static bool Change()
    {
        Type runner = typeof(StoreWrapper).Assembly.GetType("Garnet.server.LuaRunner", throwOnError: true)!;
        var engines =
            (ReadOnlyMemory<byte>)
                runner.GetMethod("PrepareLoaderBlockBytes", Members)!.Invoke(null, [new HashSet<string>(), null])!;
        string escaped = string.Concat(engines.ToArray().Select(static one => $"\\{one}"));
        ReadOnlyMemory<byte> ours = Compile($"{Before}\nload('{escaped}', nil, 'b')()\n{ReplyDepth.Check}");
        FieldInfo kept = runner.GetField("CachedLoaderBlock", Members)!;
        object functions = runner.GetField("DefaultAllowedFunctions", Members)!.GetValue(null)!;
        kept.SetValue(null, Activator.CreateInstance(kept.FieldType, functions, ours));
        return true;
    }

    private static byte[] Compile(string source)
    {
        using var lua = new Lua();
        lua.PushBuffer(Encoding.ASCII.GetBytes(source));
        lua.SetGlobal("source");
        return lua.DoString("return string.dump(assert(load(source)), true)")
            ? throw new InvalidOperationException(lua.ToString(-1))
            : lua.ToBuffer(-1);
    }
}
