/* The table "cmsgpack": MessagePack with the choices and the error texts of Redis' library, which Debian lacks. */
#include <math.h>

#include "vm.h"

/* Deeper tables are packed as nil, which also ends a cycle. */
enum { PACKED_DEPTH_MAX = 16 };

/* The first bytes of the formats. Those of one kind follow each other, and each has twice the bytes of the last. */
enum {
    FIX_MAP = 0x80,
    FIX_ARRAY = 0x90,
    FIX_STRING = 0xa0,
    NIL = 0xc0,
    FALSE = 0xc2,
    TRUE = 0xc3,
    FLOAT_32 = 0xca,
    FLOAT_64 = 0xcb,
    UINT_8 = 0xcc,
    INT_8 = 0xd0,
    STRING_8 = 0xd9,
    ARRAY_16 = 0xdc,
    MAP_16 = 0xde,
    NEGATIVE_FIX_INT = 0xe0,
};

/* A format's byte, and a value of so many bytes in big-endian order. */
static void put(int format, uint64_t value, int size)
{
    unsigned char bytes[9] = {(unsigned char)format};
    for (int i = size; i > 0; i--, value >>= 8) bytes[i] = (unsigned char)value;
    buffer_add(&current->packed, bytes, (size_t)size + 1);
}

/* In the first format, from the one with so many bytes on, that holds the magnitude. */
static void put_shortest(int format, int size, uint64_t value, uint64_t magnitude)
{
    for (; size < 8 && magnitude >> 8 * size != 0; size *= 2) format++;
    put(format, value, size);
}

static void pack_number(double number)
{
    if (number >= -0x1p63 && number < 0x1p63 && number == floor(number)) {
        int64_t integer = (int64_t)number;
        uint64_t bits = (uint64_t)integer;
        if (integer >= -32 && integer < 128) put((int)integer, 0, 0);
        else if (integer > 0) put_shortest(UINT_8, 1, bits, bits);
        else put_shortest(INT_8, 1, bits, ~bits << 1);
    } else if ((float)number == number) {
        put(FLOAT_32, (union real){.narrow = (float)number}.narrow_bits, 4);
    } else {
        put(FLOAT_64, (union real){.wide = number}.wide_bits, 8);
    }
}

static void pack_top(lua_State *L, int depth);

/* A table is an array if its keys are 1 to n. */
static void pack_table(lua_State *L, int depth)
{
    luaL_checkstack(L, 4, "in function mp_encode_lua_table");
    int count = 0;
    double highest = 0;
    for (lua_pushnil(L); lua_next(L, -2); lua_pop(L, 1), count++) {
        double key = lua_type(L, -2) == LUA_TNUMBER ? lua_tonumber(L, -2) : 0;
        highest = key >= 1 && key == floor(key) ? fmax(highest, key) : INFINITY;
    }
    bool is_array = highest == count;
    if (count < 16) put((is_array ? FIX_ARRAY : FIX_MAP) | count, 0, 0);
    else put_shortest(is_array ? ARRAY_16 : MAP_16, 2, (uint64_t)count, (uint64_t)count);
    if (is_array) {
        for (int i = 1; i <= count; i++) {
            lua_rawgeti(L, -1, i);
            pack_top(L, depth + 1);
        }
        return;
    }
    for (lua_pushnil(L); lua_next(L, -2);) {
        lua_pushvalue(L, -2);
        pack_top(L, depth + 1);
        pack_top(L, depth + 1);
    }
}

/* Packs and pops it. */
static void pack_top(lua_State *L, int depth)
{
    int type = lua_type(L, -1);
    if (type == LUA_TSTRING) {
        size_t length;
        const char *bytes = lua_tolstring(L, -1, &length);
        if (length < 32) put(FIX_STRING | (int)length, 0, 0);
        else put_shortest(STRING_8, 1, length, length);
        buffer_add(&current->packed, bytes, length);
    } else if (type == LUA_TNUMBER) pack_number(lua_tonumber(L, -1));
    else if (type == LUA_TBOOLEAN) put(lua_toboolean(L, -1) ? TRUE : FALSE, 0, 0);
    else if (type == LUA_TTABLE && depth < PACKED_DEPTH_MAX) pack_table(L, depth);
    else put(NIL, 0, 0);
    lua_pop(L, 1);
}

static int pack(lua_State *L)
{
    int count = lua_gettop(L);
    luaL_argcheck(L, count > 0, 0, "MessagePack pack needs input.");
    current->packed.length = 0;
    for (int i = 1; i <= count; i++) {
        lua_pushvalue(L, i);
        pack_top(L, 0);
    }
    lua_pushlstring(L, current->packed.bytes, current->packed.length);
    return 1;
}

static const char *take(lua_State *L, struct span *input, uint64_t length)
{
    if (length > (uint64_t)(input->end - input->at)) luaL_error(L, "Missing bytes in input.");
    input->at += length;
    return input->at - length;
}

static uint64_t take_number(lua_State *L, struct span *input, int size)
{
    const char *bytes = take(L, input, (uint64_t)size);
    uint64_t value = 0;
    for (int i = 0; i < size; i++) value = value << 8 | (unsigned char)bytes[i];
    return value;
}

static void unpack_value(lua_State *L, struct span *input, int depth);

static void unpack_table(lua_State *L, struct span *input, int depth, uint64_t count, bool is_map)
{
    lua_newtable(L);
    for (uint64_t i = 1; i <= count; i++) {
        if (is_map) unpack_value(L, input, depth + 1);
        else lua_pushnumber(L, (lua_Number)i);
        unpack_value(L, input, depth + 1);
        lua_rawset(L, -3);
    }
}

static void unpack_string(lua_State *L, struct span *input, uint64_t length)
{
    lua_pushlstring(L, take(L, input, length), length);
}

static void unpack_value(lua_State *L, struct span *input, int depth)
{
    if (depth > DEPTH_MAX) luaL_error(L, "Input is nested too deeply.");
    luaL_checkstack(L, 3, "too many return values at once; use unpack_one or unpack_limit instead.");
    int format = (int)take_number(L, input, 1);
    if (format < FIX_MAP || format >= NEGATIVE_FIX_INT) lua_pushnumber(L, (int8_t)format);
    else if (format < FIX_STRING) unpack_table(L, input, depth, format & 15, format < FIX_ARRAY);
    else if (format < NIL) unpack_string(L, input, format & 31);
    else if (format == NIL) lua_pushnil(L);
    else if (format == FALSE || format == TRUE) lua_pushboolean(L, format == TRUE);
    else if (format == FLOAT_32) lua_pushnumber(L, (union real){.narrow_bits = take_number(L, input, 4)}.narrow);
    else if (format == FLOAT_64) lua_pushnumber(L, (union real){.wide_bits = take_number(L, input, 8)}.wide);
    else if (format >= UINT_8 && format < INT_8 + 4) {
        /* As in Redis, an unsigned number of 64 bits is read as a signed one. */
        int size = 1 << (format & 3), unused_bits = format < INT_8 ? 0 : 64 - 8 * size;
        lua_pushnumber(L, (lua_Number)((int64_t)(take_number(L, input, size) << unused_bits) >> unused_bits));
    } else if (format >= ARRAY_16)
        unpack_table(L, input, depth, take_number(L, input, 2 << (format & 1)), format >= MAP_16);
    else if (format >= STRING_8) unpack_string(L, input, take_number(L, input, 1 << (format - STRING_8)));
    else luaL_error(L, "Bad data format in input.");
}

/* With a limit or an offset, the first result is the next offset, or -1 at the end. */
static int unpack_from(lua_State *L, int limit, int offset)
{
    size_t length;
    const char *bytes = luaL_checklstring(L, 1, &length);
    if (offset < 0 || limit < 0)
        return luaL_error(L, "Invalid request to unpack with offset of %d and limit of %d.", offset, (int)length);
    if ((size_t)offset > length)
        return luaL_error(L, "Start offset %d greater than input length %d.", offset, (int)length);
    bool is_all = limit == 0 && offset == 0;
    struct span input = {bytes + offset, bytes + length};
    lua_settop(L, 1);
    int count = 0;
    for (; input.at < input.end && (is_all || count < limit); count++) unpack_value(L, &input, 1);
    if (is_all) return count;
    lua_pushinteger(L, input.at == input.end ? -1 : input.at - bytes);
    lua_insert(L, 2);
    return count + 1;
}

static int unpack_all(lua_State *L)
{
    return unpack_from(L, 0, 0);
}

static int unpack_one(lua_State *L)
{
    return unpack_from(L, 1, luaL_optint(L, 2, 0));
}

static int unpack_limit(lua_State *L)
{
    int limit = luaL_checkint(L, 2);
    return unpack_from(L, limit, luaL_optint(L, 3, 0));
}

int open_cmsgpack(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"pack", pack},
        {"unpack", unpack_all},
        {"unpack_one", unpack_one},
        {"unpack_limit", unpack_limit},
        {NULL, NULL},
    };
    lua_newtable(L);
    luaL_register(L, NULL, functions);
    return 1;
}
