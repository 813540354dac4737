/* The table "struct": binary records with the formats and the error texts of Redis' library, which Debian lacks. */
#include <ctype.h>
#include <limits.h>
#include <string.h>

#include "vm.h"

enum { INTEGER_BYTES_MAX = 32, NATIVE_ALIGNMENT = 8 };

/* A format string, and the field of it that was read last. */
struct format {
    const char *rest;
    bool is_big_endian;
    size_t alignment;
    char kind;
    size_t size;
};

static struct format open_format(lua_State *L)
{
    return (struct format){.rest = luaL_checkstring(L, 1), .alignment = 1};
}

static size_t read_count(lua_State *L, struct format *format, size_t otherwise)
{
    if (!isdigit((unsigned char)*format->rest)) return otherwise;
    size_t count = 0;
    while (isdigit((unsigned char)*format->rest)) {
        count = 10 * count + (size_t)(*format->rest++ - '0');
        if (count > INT_MAX) luaL_error(L, "integral size overflow");
    }
    return count;
}

/* Applies the options before the next field. False: there is none. */
static bool next_field(lua_State *L, struct format *format)
{
    for (;;) {
        switch (format->kind = *format->rest++) {
        case '\0': return false;
        case ' ': continue;
        case '<':
        case '>': format->is_big_endian = format->kind == '>'; continue;
        case '!':
            format->alignment = read_count(L, format, NATIVE_ALIGNMENT);
            if (__builtin_popcountl(format->alignment) != 1)
                luaL_error(L, "alignment %d is not a power of 2", (int)format->alignment);
            continue;
        case 's': format->size = 0; return true;
        case 'b':
        case 'B':
        case 'x': format->size = 1; return true;
        case 'h':
        case 'H': format->size = 2; return true;
        case 'f': format->size = 4; return true;
        case 'l':
        case 'L':
        case 'T':
        case 'd': format->size = 8; return true;
        case 'c': format->size = read_count(L, format, 1); return true;
        case 'i':
        case 'I':
            format->size = read_count(L, format, 4);
            if (format->size > INTEGER_BYTES_MAX)
                luaL_error(L, "integral size %d is larger than limit of %d", (int)format->size, INTEGER_BYTES_MAX);
            return true;
        default: luaL_argerror(L, 1, lua_pushfstring(L, "invalid format option '%c'", format->kind));
        }
    }
}

static size_t padding_at(const struct format *format, size_t offset)
{
    if (format->size == 0 || format->kind == 'c') return 0;
    size_t unit = format->size < format->alignment ? format->size : format->alignment;
    return (unit - (offset & (unit - 1))) & (unit - 1);
}

/* Where the field has the byte of that significance. */
static size_t place_of(const struct format *format, size_t byte)
{
    return format->is_big_endian ? format->size - 1 - byte : byte;
}

/* Numbers out of range give what Redis' casts give on x86-64. */
static uint64_t bits_of(double number, char kind)
{
    if (kind == 'f') return (union real){.narrow = (float)number}.narrow_bits;
    if (kind == 'd') return (union real){.wide = number}.wide_bits;
    if (number >= 0) return number < 0x1p64 ? (uint64_t)number : 0;
    return number > -0x1p63 ? (uint64_t)(int64_t)number : 1ULL << 63;
}

static double number_of(uint64_t bits, const struct format *format)
{
    if (format->kind == 'f') return (union real){.narrow_bits = (uint32_t)bits}.narrow;
    if (format->kind == 'd') return (union real){.wide_bits = bits}.wide;
    if (isupper((unsigned char)format->kind)) return (double)bits;
    size_t unused_bits = format->size > 0 && format->size < 8 ? 64 - 8 * format->size : 0;
    return (double)((int64_t)(bits << unused_bits) >> unused_bits);
}

static int pack(lua_State *L)
{
    static const char zeros[INTEGER_BYTES_MAX];
    struct format format = open_format(L);
    struct buffer *packed = &current->packed;
    packed->length = 0;
    /* A missing argument is reported as nil. */
    lua_pushnil(L);
    for (int argument = 2; next_field(L, &format);) {
        buffer_add(packed, zeros, padding_at(&format, packed->length));
        if (format.kind == 'c' || format.kind == 's') {
            size_t length;
            const char *text = luaL_checklstring(L, argument++, &length);
            luaL_argcheck(L, length >= format.size, argument, "string too short");
            buffer_add(packed, text, format.size == 0 ? length : format.size);
            buffer_add(packed, zeros, format.kind == 's');
            continue;
        }
        uint64_t bits = format.kind == 'x' ? 0 : bits_of(luaL_checknumber(L, argument++), format.kind);
        unsigned char bytes[INTEGER_BYTES_MAX];
        for (size_t i = 0; i < format.size; i++, bits >>= 8) bytes[place_of(&format, i)] = (unsigned char)bits;
        buffer_add(packed, bytes, format.size);
    }
    lua_pushlstring(L, packed->length == 0 ? "" : packed->bytes, packed->length);
    return 1;
}

/* "c0" takes the number that was unpacked last as its size. */
static size_t pop_size(lua_State *L, int results)
{
    if (results == 0 || !lua_isnumber(L, -1)) luaL_error(L, "format 'c0' needs a previous size");
    double size = lua_tonumber(L, -1);
    lua_pop(L, 1);
    return size > -1 && size < BLOCK_BYTES_MAX ? (size_t)size : BLOCK_BYTES_MAX;
}

static int unpack(lua_State *L)
{
    struct format format = open_format(L);
    size_t length;
    const char *data = luaL_checklstring(L, 2, &length);
    size_t at = (size_t)luaL_optinteger(L, 3, 1);
    luaL_argcheck(L, at-- > 0, 3, "offset must be 1 or greater");
    int top = lua_gettop(L);
    for (; next_field(L, &format); at += format.size) {
        luaL_argcheck(L, at <= length, 2, "data string too short");
        at += padding_at(&format, at);
        if (format.kind == 'c' && format.size == 0) format.size = pop_size(L, lua_gettop(L) - top);
        luaL_argcheck(L, at + format.size <= length, 2, "data string too short");
        luaL_checkstack(L, 2, "too many results");
        if (format.kind == 's') {
            format.size = strlen(data + at) + 1;
            if (at + format.size > length) return luaL_error(L, "unfinished string in data");
            lua_pushstring(L, data + at);
        } else if (format.kind == 'c') {
            lua_pushlstring(L, data + at, format.size);
        } else if (format.kind != 'x') {
            uint64_t bits = 0;
            for (size_t i = format.size; i-- > 0;) bits = bits << 8 | (unsigned char)data[at + place_of(&format, i)];
            lua_pushnumber(L, number_of(bits, &format));
        }
    }
    lua_pushinteger(L, (lua_Integer)(at + 1));
    return lua_gettop(L) - top;
}

static int size(lua_State *L)
{
    size_t total = 0;
    for (struct format format = open_format(L); next_field(L, &format);) {
        luaL_argcheck(L, format.kind != 's', 1, "option 's' has no fixed size");
        luaL_argcheck(L, format.kind != 'c' || format.size > 0, 1, "option 'c0' has no fixed size");
        total += padding_at(&format, total) + format.size;
    }
    lua_pushinteger(L, (lua_Integer)total);
    return 1;
}

int open_struct(lua_State *L)
{
    static const luaL_Reg functions[] = {{"pack", pack}, {"unpack", unpack}, {"size", size}, {NULL, NULL}};
    lua_newtable(L);
    luaL_register(L, NULL, functions);
    return 1;
}
