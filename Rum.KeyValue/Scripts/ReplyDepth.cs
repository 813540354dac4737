namespace Rum.KeyValue.Scripts;

/// <summary>
/// Refuses a script's result that is nested too deeply. The engine writes replies by recursion without a limit, and a
/// stack overflow ends the process.
/// </summary>
internal static class ReplyDepth
{
    /// <summary>Lua that runs after the engine's chunk. It checks the parts of a table that become the reply.</summary>
    public const string Check = """
        local depth_max = 1000
        local type, next, rawget, error = type, next, rawget, error
        local function check_reply(value, depth)
            if depth > depth_max then error('ERR reached lua stack limit', 0) end
            local map, set = rawget(value, 'map'), rawget(value, 'set')
            local entries = type(map) == 'table' and map or type(set) == 'table' and set
            if entries then
                for key, item in next, entries do
                    if type(key) == 'table' then check_reply(key, depth + 1) end
                    if entries == map and type(item) == 'table' then check_reply(item, depth + 1) end
                end
                return
            end
            local at, item = 1, rawget(value, 1)
            while item ~= nil do
                if type(item) == 'table' then check_reply(item, depth + 1) end
                at = at + 1
                item = rawget(value, at)
            end
        end
        local function checked(...)
            local reply = ...
            if type(reply) == 'table' then check_reply(reply, 1) end
            return ...
        end
        local load_unchecked = load_sandboxed
        load_sandboxed = function(...)
            local fault, script = load_unchecked(...)
            return fault, script and function(...) return checked(script(...)) end
        end
        """;
}
