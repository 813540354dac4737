/* Turns Lua values into RESP, as Redis does. No metamethod runs here. */
#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "vm.h"

enum { NUMBER_BYTES_MAX = 32 };

static void add(const char *bytes, size_t length)
{
    buffer_add(&current->message, bytes, length);
}

static void add_text(const char *text)
{
    add(text, strlen(text));
}

/* Writes backwards from the end, and returns the beginning. */
static char *format_integer(char *end, long long number)
{
    unsigned long long rest = number < 0 ? -(unsigned long long)number : (unsigned long long)number;
    do *--end = (char)('0' + rest % 10);
    while ((rest /= 10) > 0);
    if (number < 0) *--end = '-';
    return end;
}

void write_header(char kind, long long number)
{
    char text[NUMBER_BYTES_MAX], *end = text + sizeof text, *at = format_integer(end - 2, number);
    *--at = kind;
    end[-2] = '\r';
    end[-1] = '\n';
    add(at, (size_t)(end - at));
}

void write_bulk(const char *bytes, size_t length)
{
    write_header('$', (long long)length);
    add(bytes, length);
    add_text("\r\n");
}

void write_number_as_bulk(double number)
{
    char text[NUMBER_BYTES_MAX], *end = text + sizeof text;
    if (number != 0 && fabs(number) < 1e15 && number == (double)(long long)number) {
        const char *at = format_integer(end, (long long)number);
        write_bulk(at, (size_t)(end - at));
    } else {
        write_bulk(text, (size_t)snprintf(text, sizeof text, "%.17g", number));
    }
}

static void add_without_breaks(const char *bytes, size_t length)
{
    add(bytes, length);
    char *end = current->message.bytes + current->message.length;
    for (char *at = end - length; at < end; at++)
        if (*at == '\r' || *at == '\n') *at = ' ';
    add_text("\r\n");
}

void write_line(char kind, const char *text)
{
    size_t length = strlen(text);
    while (kind == '-' && length > 0 && (text[length - 1] == '\r' || text[length - 1] == '\n')) length--;
    add(&kind, 1);
    add_without_breaks(text, length);
}

/* Pushes a field of the table on top if it has that type. */
static bool push_field(lua_State *L, const char *name, int type)
{
    lua_pushstring(L, name);
    lua_rawget(L, -2);
    if (lua_type(L, -1) == type) return true;
    lua_pop(L, 1);
    return false;
}

static void write_double(double number)
{
    char text[NUMBER_BYTES_MAX];
    size_t length = (size_t)snprintf(text, sizeof text, "%.17g", number);
    if (current->client_resp3) write_line(',', text);
    else write_bulk(text, length);
}

static void write_big_number(lua_State *L)
{
    size_t length;
    const char *digits = lua_tolstring(L, -1, &length);
    if (current->client_resp3) add_text("(");
    else write_header('$', (long long)length);
    add_without_breaks(digits, length);
}

static bool write_verbatim(lua_State *L)
{
    int top = lua_gettop(L);
    const char *format = NULL, *text = NULL;
    size_t length = 0;
    if (push_field(L, "verbatim_string", LUA_TTABLE) && push_field(L, "format", LUA_TSTRING)) {
        format = lua_tostring(L, -1);
        lua_pop(L, 1);
        if (push_field(L, "string", LUA_TSTRING)) text = lua_tolstring(L, -1, &length);
    }
    lua_settop(L, top);
    if (text == NULL) return false;
    char prefix[] = "   :";
    memcpy(prefix, format, strnlen(format, 3));
    size_t prefix_length = current->client_resp3 ? 4 : 0;
    write_header(current->client_resp3 ? '=' : '$', (long long)prefix_length + (long long)length);
    add(prefix, prefix_length);
    add(text, length);
    add_text("\r\n");
    return true;
}

static bool write_entries(lua_State *L, int depth, bool is_map)
{
    long long count = 0;
    for (lua_pushnil(L); lua_next(L, -2); lua_pop(L, 1)) count++;
    if (current->client_resp3) write_header(is_map ? '%' : '~', count);
    else write_header('*', is_map ? 2 * count : count);
    for (lua_pushnil(L); lua_next(L, -2);) {
        lua_pushvalue(L, -2);
        if (!write_result(L, depth + 1)) return false;
        if (!is_map) lua_pop(L, 1);
        else if (!write_result(L, depth + 1)) return false;
    }
    return true;
}

/* It ends before the first nil. */
static bool write_array(lua_State *L, int depth)
{
    int count = 0;
    for (lua_rawgeti(L, -1, 1); !lua_isnil(L, -1); lua_rawgeti(L, -1, ++count + 1)) lua_pop(L, 1);
    lua_pop(L, 1);
    write_header('*', count);
    for (int i = 1; i <= count; i++) {
        lua_rawgeti(L, -1, i);
        if (!write_result(L, depth + 1)) return false;
    }
    return true;
}

static bool write_table(lua_State *L, int depth)
{
    if (depth > DEPTH_MAX || !lua_checkstack(L, 6)) return false;
    if (push_field(L, "err", LUA_TSTRING)) write_line('-', lua_tostring(L, -1));
    else if (push_field(L, "ok", LUA_TSTRING)) write_line('+', lua_tostring(L, -1));
    else if (push_field(L, "double", LUA_TNUMBER)) write_double(lua_tonumber(L, -1));
    else if (push_field(L, "big_number", LUA_TSTRING)) write_big_number(L);
    else if (write_verbatim(L)) return true;
    else if (push_field(L, "map", LUA_TTABLE)) return write_entries(L, depth, true);
    else if (push_field(L, "set", LUA_TTABLE)) return write_entries(L, depth, false);
    else return write_array(L, depth);
    return true;
}

static void write_null(void)
{
    add_text(current->client_resp3 ? "_\r\n" : "$-1\r\n");
}

static void write_boolean(bool value)
{
    if (!current->script_resp3 && !value) write_null();
    else if (current->script_resp3 && current->client_resp3) add_text(value ? "#t\r\n" : "#f\r\n");
    else write_header(':', value);
}

/* Writes and pops the value on top. False: it is nested too deeply. */
bool write_result(lua_State *L, int depth)
{
    int top = lua_gettop(L);
    bool is_written = true;
    switch (lua_type(L, top)) {
    case LUA_TSTRING: write_bulk(lua_tostring(L, top), lua_objlen(L, top)); break;
    case LUA_TBOOLEAN: write_boolean(lua_toboolean(L, top)); break;
    case LUA_TTABLE: is_written = write_table(L, depth); break;
    case LUA_TNUMBER: {
        double number = lua_tonumber(L, top);
        write_header(':', fabs(number) < 0x1p63 ? (long long)number : LLONG_MIN);
        break;
    }
    default: write_null();
    }
    lua_settop(L, top - 1);
    return is_written;
}
