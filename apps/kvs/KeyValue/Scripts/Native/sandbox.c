/* The globals that scripts see, and guards for the library functions that some arguments would crash. */
#include <lua5.1/lualib.h>
#include <math.h>
#include <string.h>

#include "vm.h"

int luaopen_cjson(lua_State *L);
int luaopen_bit(lua_State *L);

/*
 * Lua 5.1 has no read-only tables, and proxies would hide their fields from pairs and rawget. Every write to a table
 * goes through one of these functions of Lua, which the linker's --wrap sends here.
 */
void *__real_luaH_set(lua_State *L, void *table, const void *key);
void *__real_luaH_setnum(lua_State *L, void *table, int key);
int __real_lua_setmetatable(lua_State *L, int index);

static void check_writable(lua_State *L, const void *table)
{
    if (!*heap_read_only(table)) return;
    luaL_where(L, 0);
    lua_pushliteral(L, "Attempt to modify a readonly table");
    lua_concat(L, 2);
    lua_error(L);
}

void *__wrap_luaH_set(lua_State *L, void *table, const void *key)
{
    check_writable(L, table);
    return __real_luaH_set(L, table, key);
}

void *__wrap_luaH_setnum(lua_State *L, void *table, int key)
{
    check_writable(L, table);
    return __real_luaH_setnum(L, table, key);
}

int __wrap_lua_setmetatable(lua_State *L, int index)
{
    if (lua_istable(L, index)) check_writable(L, lua_topointer(L, index));
    return __real_lua_setmetatable(L, index);
}

/*
 * Debian compiles its static Lua for programs, so a shared library cannot resolve its references to these. Only print,
 * dofile and loadfile use them, which scripts do not get.
 */
void *__wrap_stdin, *__wrap_stdout, *__wrap_stderr;

static const char *read_pieces(lua_State *L, void *data, size_t *length)
{
    (void)L;
    struct span *pieces = data, *next = pieces[0].at < pieces[0].end ? &pieces[0] : &pieces[1];
    const char *bytes = next->at;
    *length = (size_t)(next->end - bytes);
    next->at = next->end;
    return bytes;
}

/* Lua trusts bytecode, which it recognizes by the first byte. After a space, that byte is a syntax error. */
int sandbox_load(lua_State *L, const char *source, size_t length, const char *name)
{
    static const char space[] = " ";
    struct span pieces[] = {{space, space + 1}, {source, source + length}};
    return lua_load(L, read_pieces, pieces, name);
}

static int load_result(lua_State *L, int status)
{
    if (status == 0) return 1;
    lua_pushnil(L);
    lua_insert(L, -2);
    return 2;
}

static int load_string(lua_State *L)
{
    size_t length;
    const char *source = luaL_checklstring(L, 1, &length);
    return load_result(L, sandbox_load(L, source, length, luaL_optstring(L, 2, source)));
}

static int join_pieces(lua_State *L)
{
    luaL_Buffer source;
    luaL_buffinit(L, &source);
    for (;;) {
        lua_pushvalue(L, 1);
        lua_call(L, 0, 1);
        if (!lua_isnil(L, -1) && !lua_isstring(L, -1)) return luaL_error(L, "reader function must return a string");
        if (lua_objlen(L, -1) == 0) break;
        luaL_addvalue(&source);
    }
    lua_pop(L, 1);
    luaL_pushresult(&source);
    return 1;
}

/* All pieces are read first: a collection within the reader would free what Lua's parser still uses. */
static int load_pieces(lua_State *L)
{
    const char *name = luaL_optstring(L, 2, "=(load)");
    luaL_checktype(L, 1, LUA_TFUNCTION);
    lua_pushcfunction(L, join_pieces);
    lua_pushvalue(L, 1);
    int status = lua_pcall(L, 1, 1, 0);
    if (status == 0) status = sandbox_load(L, lua_tostring(L, -1), lua_objlen(L, -1), name);
    return load_result(L, status);
}

/* Errors of redis.call are tables, but pcall returns their text. */
static int protected_call(lua_State *L)
{
    luaL_checkany(L, 1);
    bool is_ok = lua_pcall(L, lua_gettop(L) - 1, LUA_MULTRET, 0) == 0;
    luaL_checkstack(L, 2, "too many results");
    if (!is_ok && lua_istable(L, -1)) {
        lua_getfield(L, -1, "err");
        lua_remove(L, lua_isstring(L, -1) ? -2 : -1);
    }
    lua_pushboolean(L, is_ok);
    lua_insert(L, 1);
    return lua_gettop(L);
}

/* The generator of lrand48, so that a seed gives the numbers that it gives in Redis. */
static int random_number(lua_State *L)
{
    current->random = (current->random * 0x5DEECE66D + 11) & ((1ULL << 48) - 1);
    double fraction = (double)((current->random >> 17) % INT32_MAX) / INT32_MAX;
    int count = lua_gettop(L);
    if (count > 2) return luaL_error(L, "wrong number of arguments");
    if (count > 0) {
        double low = count == 2 ? luaL_checkint(L, 1) : 1, high = luaL_checkint(L, count);
        luaL_argcheck(L, low <= high, count, "interval is empty");
        fraction = floor(fraction * (high - low + 1)) + low;
    }
    lua_pushnumber(L, fraction);
    return 1;
}

static int random_seed(lua_State *L)
{
    current->random = (uint64_t)(uint32_t)luaL_checkint(L, 1) << 16 | 0x330E;
    return 0;
}

/* A guard has the function that it guards as its upvalue. */
static int call_guarded(lua_State *L)
{
    return lua_tocfunction(L, lua_upvalueindex(1))(L);
}

static int guard_pattern(lua_State *L)
{
    if (lua_type(L, 2) == LUA_TSTRING && lua_objlen(L, 2) > PATTERN_ITEMS_MAX) {
        /* Only these make the matcher recurse. */
        size_t count = 0;
        for (const char *at = lua_tostring(L, 2); (at = strpbrk(at, "?*+-()")) != NULL; at++) count++;
        if (count > PATTERN_ITEMS_MAX) return luaL_error(L, "pattern too complex");
    }
    return call_guarded(L);
}

static int guard_find(lua_State *L)
{
    return lua_toboolean(L, 4) ? call_guarded(L) : guard_pattern(L);
}

/* Lua's own check overflows. */
static int guard_unpack(lua_State *L)
{
    luaL_checktype(L, 1, LUA_TTABLE);
    long long first = luaL_optint(L, 2, 1), last = luaL_optint(L, 3, (int)lua_objlen(L, 1));
    return last - first >= LUAI_MAXCSTACK ? luaL_error(L, "too many results to unpack") : call_guarded(L);
}

/* It negates a negative width, which overflows for the lowest. No width gives more than eight digits. */
static int guard_tohex(lua_State *L)
{
    if (lua_isnumber(L, 2)) {
        lua_pushvalue(L, lua_upvalueindex(2));
        lua_pushvalue(L, 2);
        lua_call(L, 1, 1);
        lua_pushnumber(L, fmax(lua_tonumber(L, -1), -8));
        lua_replace(L, 2);
        lua_pop(L, 1);
    }
    return call_guarded(L);
}

/* The next script must not inherit a collector that was stopped or tuned. */
static int guard_collector(lua_State *L)
{
    const char *option = luaL_optstring(L, 1, "collect");
    current->is_spoiled |= strcmp(option, "stop") == 0 || strncmp(option, "set", 3) == 0;
    return call_guarded(L);
}

static int on_missing_global(lua_State *L)
{
    if (!lua_isstring(L, 2))
        return luaL_error(L, "Second argument to luaProtectedTableError must be a string or number");
    return luaL_error(L, "Script attempted to access nonexistent global variable '%s'", lua_tostring(L, 2));
}

static void replace(lua_State *L, const char *library, const char *name, lua_CFunction function)
{
    lua_getglobal(L, library);
    lua_getfield(L, -1, name);
    if (function == guard_tohex) lua_getfield(L, -2, "tobit");
    lua_pushcclosure(L, function, function == guard_tohex ? 2 : 1);
    lua_setfield(L, -2, name);
    lua_pop(L, 1);
}

static void freeze_top(lua_State *L)
{
    if (lua_istable(L, -1)) *heap_read_only(lua_topointer(L, -1)) = true;
    lua_pop(L, 1);
}

static void freeze_globals(lua_State *L)
{
    lua_newtable(L);
    lua_pushcfunction(L, on_missing_global);
    lua_setfield(L, -2, "__index");
    lua_pushvalue(L, -1);
    lua_setmetatable(L, LUA_GLOBALSINDEX);
    freeze_top(L);
    lua_pushliteral(L, "");
    lua_getmetatable(L, -1);
    freeze_top(L);
    /* _G is one of them. */
    for (lua_pushnil(L); lua_next(L, LUA_GLOBALSINDEX);) freeze_top(L);
}

void sandbox_open(lua_State *L)
{
    static const luaL_Reg libraries[] = {
        {"_G", luaopen_base},        {"table", luaopen_table}, {"string", luaopen_string},
        {"math", luaopen_math},      {"cjson", luaopen_cjson}, {"bit", luaopen_bit},
        {"cmsgpack", open_cmsgpack}, {"struct", open_struct},  {"redis", open_redis},
    };
    for (size_t i = 0; i < sizeof libraries / sizeof *libraries; i++) {
        lua_pushcfunction(L, libraries[i].func);
        lua_call(L, 0, 1);
        lua_setglobal(L, libraries[i].name);
    }
    static const char *const withheld[] = {"dofile", "loadfile", "print", "getfenv", "setfenv", "newproxy"};
    for (size_t i = 0; i < sizeof withheld / sizeof *withheld; i++) {
        lua_pushnil(L);
        lua_setglobal(L, withheld[i]);
    }
    replace(L, "_G", "load", load_pieces);
    replace(L, "_G", "loadstring", load_string);
    replace(L, "_G", "pcall", protected_call);
    replace(L, "_G", "unpack", guard_unpack);
    replace(L, "_G", "collectgarbage", guard_collector);
    replace(L, "math", "random", random_number);
    replace(L, "math", "randomseed", random_seed);
    replace(L, "bit", "tohex", guard_tohex);
    replace(L, "string", "find", guard_find);
    replace(L, "string", "match", guard_pattern);
    replace(L, "string", "gmatch", guard_pattern);
    replace(L, "string", "gfind", guard_pattern);
    replace(L, "string", "gsub", guard_pattern);
    freeze_globals(L);
}
