/* Turns a command's reply into a Lua value, as Redis does. */
#include <stdlib.h>
#include <string.h>

#include "vm.h"

static void check_whole(lua_State *L, bool is_whole)
{
    if (is_whole) return;
    luaL_error(L, "the command's reply is incomplete; see the server's log");
    __builtin_unreachable();
}

int wrap_in_table(lua_State *L, const char *field)
{
    lua_createtable(L, 0, 1);
    lua_insert(L, -2);
    lua_setfield(L, -2, field);
    return 1;
}

static void push_span(lua_State *L, struct span text)
{
    lua_pushlstring(L, text.at, (size_t)(text.end - text.at));
}

static struct span take_string(lua_State *L, struct span *reply, long long length)
{
    check_whole(L, length >= 0 && length <= reply->end - reply->at - 2);
    struct span text = {reply->at, reply->at + length};
    reply->at = text.end + 2;
    return text;
}

static void push_array(lua_State *L, struct span *reply, int count)
{
    lua_createtable(L, count, 0);
    for (int i = 1; i <= count; i++) {
        push_reply(L, reply);
        lua_rawseti(L, -2, i);
    }
}

static void push_entries(lua_State *L, struct span *reply, int count, bool is_map)
{
    lua_newtable(L);
    for (int i = 0; i < count; i++) {
        push_reply(L, reply);
        if (is_map) push_reply(L, reply);
        else lua_pushboolean(L, true);
        lua_rawset(L, -3);
    }
    wrap_in_table(L, is_map ? "map" : "set");
}

/* Three letters, a colon, and the text. */
static void push_verbatim(lua_State *L, struct span text)
{
    check_whole(L, text.end - text.at >= 4);
    push_span(L, (struct span){text.at + 4, text.end});
    wrap_in_table(L, "string");
    lua_pushlstring(L, text.at, 3);
    lua_setfield(L, -2, "format");
    wrap_in_table(L, "verbatim_string");
}

void push_reply(lua_State *L, struct span *reply)
{
    luaL_checkstack(L, 4, "the command's reply is nested too deeply");
    const char *last = reply->at < reply->end ? memchr(reply->at, '\n', (size_t)(reply->end - reply->at)) : NULL;
    check_whole(L, last != NULL && last - reply->at >= 2);
    char kind = *reply->at;
    struct span line = {reply->at + 1, last - 1};
    reply->at = last + 1;
    long long number = strchr(":$*%~=", kind) == NULL ? 0 : strtoll(line.at, NULL, 10);
    if (number < 0 && (kind == '$' || kind == '*')) {
        lua_pushboolean(L, false);
        return;
    }
    switch (kind) {
    case ':': lua_pushnumber(L, (lua_Number)number); break;
    case '$': push_span(L, take_string(L, reply, number)); break;
    case '=': push_verbatim(L, take_string(L, reply, number)); break;
    case '*': push_array(L, reply, (int)number); break;
    case '%':
    case '~': push_entries(L, reply, (int)number, kind == '%'); break;
    case '_': lua_pushnil(L); break;
    case '#': lua_pushboolean(L, *line.at == 't'); break;
    case ',':
        lua_pushnumber(L, strtod(line.at, NULL));
        wrap_in_table(L, "double");
        break;
    case '+':
    case '-':
    case '(':
        push_span(L, line);
        wrap_in_table(L, kind == '+' ? "ok" : kind == '-' ? "err" : "big_number");
        break;
    default: check_whole(L, false);
    }
}
