/* The table "redis". Its error texts are those of Redis 7.0, which clients match. */
#include <string.h>

#include "vm.h"

enum { LOG_WARNING = 3, REPLICATE_ALL = 3 };

static int push_error(lua_State *L, const char *text)
{
    lua_pushfstring(L, "ERR %s", text);
    return wrap_in_table(L, "err");
}

static int raise_error(lua_State *L, const char *text)
{
    push_error(L, text);
    return lua_error(L);
}

static void begin_request(int count)
{
    current->message.length = 0;
    current->message_count = count;
    write_header('*', count);
}

static void write_string(lua_State *L, int index)
{
    size_t length = 0;
    const char *bytes = lua_tolstring(L, index, &length);
    write_bulk(bytes, length);
}

/* Sends the message, and pushes the reply. True: that is an error. */
static bool ask(lua_State *L, enum script_event request)
{
    fiber_yield(request);
    struct span reply = current->reply;
    push_reply(L, &reply);
    return *current->reply.at == '-';
}

/* The same for the command that the function's arguments are. */
static bool ask_command(lua_State *L, enum script_event request)
{
    int count = lua_gettop(L);
    if (count == 0) return push_error(L, "Please specify at least one argument for this redis lib call");
    begin_request(count);
    for (int i = 1; i <= count; i++) {
        if (lua_type(L, i) == LUA_TNUMBER) write_number_as_bulk(lua_tonumber(L, i));
        else if (lua_type(L, i) == LUA_TSTRING) write_string(L, i);
        else return push_error(L, "Lua redis lib command arguments must be strings or integers");
    }
    return ask(L, request);
}

static int call(lua_State *L)
{
    return ask_command(L, SCRIPT_CALL) ? lua_error(L) : 1;
}

static int protected_call(lua_State *L)
{
    ask_command(L, SCRIPT_CALL);
    return 1;
}

static int check_acl(lua_State *L)
{
    return ask_command(L, SCRIPT_CHECK_ACL) ? lua_error(L) : 1;
}

static int sha1hex(lua_State *L)
{
    if (lua_gettop(L) != 1) return raise_error(L, "wrong number of arguments");
    begin_request(1);
    write_string(L, 1);
    ask(L, SCRIPT_SHA1);
    return 1;
}

static int write_log(lua_State *L)
{
    int count = lua_gettop(L);
    if (count < 2) return raise_error(L, "redis.log() requires two arguments or more.");
    if (!lua_isnumber(L, 1)) return raise_error(L, "First argument must be a number (log level).");
    lua_Integer level = lua_tointeger(L, 1);
    if (level < 0 || level > LOG_WARNING) return raise_error(L, "Invalid debug level.");
    begin_request(count);
    write_number_as_bulk((double)level);
    for (int i = 2; i <= count; i++) write_string(L, i);
    ask(L, SCRIPT_LOG);
    return 0;
}

static bool has_one_string(lua_State *L)
{
    return lua_gettop(L) == 1 && lua_type(L, 1) == LUA_TSTRING;
}

static int status_reply(lua_State *L)
{
    return has_one_string(L) ? wrap_in_table(L, "ok") : push_error(L, "wrong number or type of arguments");
}

/* The first of several words is the error's code. */
static int error_reply(lua_State *L)
{
    if (!has_one_string(L)) return push_error(L, "wrong number or type of arguments");
    const char *text = lua_tostring(L, 1);
    text += *text == '-';
    const char *space = strchr(text, ' '), *rest = space == NULL ? text : space + 1;
    if (space == NULL) lua_pushliteral(L, "ERR ");
    else lua_pushlstring(L, text, (size_t)(rest - text));
    rest += strspn(rest, "\r\n");
    size_t length = strlen(rest);
    while (length > 0 && (rest[length - 1] == '\r' || rest[length - 1] == '\n')) length--;
    lua_pushlstring(L, rest, length);
    lua_concat(L, 2);
    return wrap_in_table(L, "err");
}

static int set_resp(lua_State *L)
{
    if (lua_gettop(L) != 1) return raise_error(L, "redis.setresp() requires one argument.");
    lua_Integer version = lua_tointeger(L, 1);
    if (version != 2 && version != 3) return raise_error(L, "RESP version must be 2 or 3.");
    current->script_resp3 = version == 3;
    return 0;
}

/* There are no replicas to choose from. */
static int set_replication(lua_State *L)
{
    if (lua_gettop(L) != 1) return raise_error(L, "redis.set_repl() requires two arguments.");
    if ((lua_tointeger(L, 1) & ~REPLICATE_ALL) != 0)
        return raise_error(L, "Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
    return 0;
}

/* As in Redis 7, it is always a script's commands that are stored, not the script. */
static int replicate_commands(lua_State *L)
{
    lua_pushboolean(L, true);
    return 1;
}

/* This and the next do what they do in Redis outside a debugging session. */
static int breakpoint(lua_State *L)
{
    lua_pushboolean(L, false);
    return 1;
}

static int debug(lua_State *L)
{
    (void)L;
    return 0;
}

int open_redis(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"call", call},
        {"pcall", protected_call},
        {"acl_check_cmd", check_acl},
        {"sha1hex", sha1hex},
        {"log", write_log},
        {"status_reply", status_reply},
        {"error_reply", error_reply},
        {"setresp", set_resp},
        {"set_repl", set_replication},
        {"replicate_commands", replicate_commands},
        {"breakpoint", breakpoint},
        {"debug", debug},
        {NULL, NULL},
    };
    static const struct {
        const char *name;
        int value;
    } constants[] = {
        {"LOG_DEBUG", 0},
        {"LOG_VERBOSE", 1},
        {"LOG_NOTICE", 2},
        {"LOG_WARNING", LOG_WARNING},
        {"REPL_NONE", 0},
        {"REPL_AOF", 1},
        {"REPL_SLAVE", 2},
        {"REPL_REPLICA", 2},
        {"REPL_ALL", REPLICATE_ALL},
        {"REDIS_VERSION_NUM", 0x07000F},
    };
    lua_newtable(L);
    luaL_register(L, NULL, functions);
    for (size_t i = 0; i < sizeof constants / sizeof *constants; i++) {
        lua_pushinteger(L, constants[i].value);
        lua_setfield(L, -2, constants[i].name);
    }
    /* The version whose scripting this follows. */
    lua_pushliteral(L, "7.0.15");
    lua_setfield(L, -2, "REDIS_VERSION");
    return 1;
}
