#include "segments.h"

#include <string.h>

#include <lauxlib.h>
#include <rum.h>

#include "program.h"

static const char Type[] = "rum.segment";

struct segment {
    char *bytes; /* NULL: closed */
    size_t size;
};

/* As the io library: true, or fail and why. */
static int result(lua_State *L, int good)
{
    if (good) {
        lua_pushboolean(L, 1);
        return 1;
    }
    luaL_pushfail(L);
    lua_pushstring(L, rum_last_error());
    return 2;
}

static struct segment *check_open(lua_State *L)
{
    struct segment *segment = luaL_checkudata(L, 1, Type);
    luaL_argcheck(L, segment->bytes != NULL, 1, "the segment is closed");
    return segment;
}

/* Positions count from 1, as in strings. Call it last: what allocates may run a finalizer that closes the segment. */
static char *check_range(lua_State *L, size_t length)
{
    struct segment *segment = check_open(L);
    size_t offset = (size_t)luaL_checkinteger(L, 2) - 1;
    luaL_argcheck(L, offset <= segment->size && length <= segment->size - offset, 2, "outside the segment");
    return segment->bytes + offset;
}

static int segment_open(lua_State *L)
{
    size_t length;
    const char *name = luaL_checklstring(L, 1, &length);
    luaL_argcheck(L, strlen(name) == length, 1, "contains a NUL character");
    lua_Integer size = luaL_optinteger(L, 2, 0);
    luaL_argcheck(L, size >= 0, 2, "negative size");
    struct segment *segment = lua_newuserdatauv(L, sizeof *segment, 0);
    HASH_TYPE key = rum_key(name);
    program_watch();
    program_hold();
    segment->bytes = rum_open((const char *)key.hash_str, RUM_WRITE, &segment->size);
    if (segment->bytes == NULL && size > 0 && strcmp(rum_error_name(rum_last_error_code()), "NotFound") == 0) {
        segment->bytes = rum_alloc_hash((size_t)size, key);
        segment->size = (size_t)size;
    }
    program_release();
    luaL_setmetatable(L, Type);
    return segment->bytes != NULL ? 1 : result(L, 0);
}

static int segment_read(lua_State *L)
{
    size_t length = (size_t)luaL_checkinteger(L, 3);
    lua_pushlstring(L, check_range(L, length), length);
    return 1;
}

static int segment_write(lua_State *L)
{
    size_t length;
    const char *bytes = luaL_checklstring(L, 3, &length);
    char *to = check_range(L, length);
    program_hold();
    memcpy(to, bytes, length);
    program_release();
    return 0;
}

static int segment_size(lua_State *L)
{
    lua_pushinteger(L, (lua_Integer)check_open(L)->size);
    return 1;
}

static int segment_flush(lua_State *L)
{
    struct segment *segment = check_open(L);
    return result(L, rum_flush(segment->bytes, segment->size) == 0);
}

static int segment_close(lua_State *L)
{
    struct segment *segment = luaL_checkudata(L, 1, Type);
    char *bytes = segment->bytes;
    segment->bytes = NULL;
    program_hold();
    int good = bytes == NULL || rum_close(bytes) == 0;
    program_release();
    return result(L, good);
}

static int load(lua_State *L)
{
    static const luaL_Reg functions[] = {{"open", segment_open}, {NULL, NULL}};
    static const luaL_Reg methods[] = {
        {"read", segment_read},  {"write", segment_write}, {"flush", segment_flush},   {"close", segment_close},
        {"__len", segment_size}, {"__gc", segment_close},  {"__close", segment_close}, {NULL, NULL},
    };
    luaL_newmetatable(L, Type);
    luaL_setfuncs(L, methods, 0);
    lua_pushvalue(L, -1);
    lua_setfield(L, -2, "__index");
    luaL_newlib(L, functions);
    return 1;
}

void segments_preload(lua_State *L)
{
    luaL_getsubtable(L, LUA_REGISTRYINDEX, LUA_PRELOAD_TABLE);
    lua_pushcfunction(L, load);
    lua_setfield(L, -2, "rum");
    lua_pop(L, 1);
}
