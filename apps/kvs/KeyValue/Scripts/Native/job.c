/* Compiles and runs one script, and writes its reply. */
#include <string.h>

#include "vm.h"

/* What stays on the interpreter's stack between jobs. */
enum { HANDLER = 1, COMPILED = 2 };

static void *allocate(void *unused, void *bytes, size_t old_size, size_t size)
{
    (void)unused;
    (void)old_size;
    return heap_resize(bytes, size);
}

/* Outside a protected call, only a table that cannot grow raises an error. Lua would exit after this. */
static int on_panic(lua_State *L)
{
    (void)L;
    fiber_abandon(SCRIPT_NO_MEMORY);
}

/* Replaces an error by a table of its text and its place, while the stack still shows the place. */
static int on_error(lua_State *L)
{
    lua_createtable(L, 2, 0);
    if (lua_istable(L, 1)) {
        lua_pushliteral(L, "err");
        lua_rawget(L, 1);
        if (!lua_isstring(L, -1)) lua_pushliteral(L, "ERR unknown error");
    } else {
        lua_pushliteral(L, "ERR ");
        lua_getglobal(L, "tostring");
        lua_pushvalue(L, 1);
        lua_call(L, 1, 1);
        lua_concat(L, 2);
    }
    lua_rawseti(L, 2, 1);
    lua_Debug place;
    bool is_known = lua_getstack(L, 1, &place) && lua_getinfo(L, "Sl", &place);
    if (is_known && strcmp(place.what, "C") == 0) is_known = lua_getstack(L, 2, &place) && lua_getinfo(L, "Sl", &place);
    if (is_known) {
        lua_pushfstring(L, "%s:%d", place.source, place.currentline);
        lua_rawseti(L, 2, 2);
    }
    lua_settop(L, 2);
    return 1;
}

static lua_State *open_interpreter(void)
{
    lua_State *L = lua_newstate(allocate, NULL);
    lua_atpanic(L, on_panic);
    sandbox_open(L);
    lua_settop(L, 0);
    lua_pushcfunction(L, on_error);
    lua_newtable(L);
    return L;
}

static void fail(const char *text)
{
    current->message.length = 0;
    write_line('-', text);
}

static bool push_script(lua_State *L, const struct script_job *job, const char *sha)
{
    lua_getfield(L, COMPILED, sha);
    if (!lua_isnil(L, -1)) return true;
    if (sandbox_load(L, job->source, (size_t)job->source_length, "@user_script") != 0) {
        fail(lua_pushfstring(L, "ERR Error compiling script (new function): %s", lua_tostring(L, -1)));
        return false;
    }
    lua_pushvalue(L, -1);
    lua_setfield(L, COMPILED, sha);
    return true;
}

static void set_words(lua_State *L, const char *name, struct span *words, int count)
{
    lua_createtable(L, count, 0);
    for (int i = 1; i <= count; i++) {
        push_reply(L, words);
        lua_rawseti(L, -2, i);
    }
    bool *is_read_only = heap_read_only(lua_topointer(L, LUA_GLOBALSINDEX));
    *is_read_only = false;
    lua_setglobal(L, name);
    *is_read_only = true;
}

static void report(lua_State *L, const char *sha)
{
    /* The handler failed too. */
    if (!lua_istable(L, -1)) {
        fail(lua_pushfstring(L, "ERR Error running script %s, %s", sha, lua_tostring(L, -1)));
        return;
    }
    lua_rawgeti(L, -1, 1);
    lua_rawgeti(L, -2, 2);
    const char *text = lua_tostring(L, -2), *place = lua_tostring(L, -1);
    fail(place == NULL ? text : lua_pushfstring(L, "%s script: %s, on %s.", text, sha, place));
}

static void run(lua_State *L, const struct script_job *job, const char *sha)
{
    struct span words = {job->words, job->words + job->words_length};
    set_words(L, "KEYS", &words, job->keys);
    set_words(L, "ARGV", &words, job->arguments);
    current->client_resp3 = job->resp3 != 0;
    current->script_resp3 = false;
    int status = lua_pcall(L, 0, 1, HANDLER);
    current->message.length = 0;
    if (status != 0) report(L, sha);
    else if (!write_result(L, 1)) fail("ERR reached lua stack limit");
}

void job_run(void)
{
    struct vm *vm = current;
    stops_allow(vm);
    if (vm->lua == NULL) vm->lua = open_interpreter();
    char sha[SHA_DIGITS + 1] = {0};
    memcpy(sha, vm->job->sha, SHA_DIGITS);
    vm->message.length = 0;
    if (push_script(vm->lua, vm->job, sha) && vm->job->words != NULL) run(vm->lua, vm->job, sha);
    lua_settop(vm->lua, COMPILED);
}
