/* rum-lua: Lua 5.4 with its memory from RUM. It takes what lua5.4 takes, and before that its own settings. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <lauxlib.h>
#include <lualib.h>

#include "memory.h"
#include "program.h"
#include "prompt.h"
#include "script.h"
#include "segments.h"

struct options {
    int script; /* its place among the words; as many as there are: none */
    int prompts, version, runs, clean;
    const char *wrong;
};

struct words {
    int count;
    char **list;
};

static const char Usage[] = "usage: %s [settings] [options] [script [args]]\n"
                            "Available options are:\n"
                            "  -e stat   execute string 'stat'\n"
                            "  -i        enter interactive mode after executing 'script'\n"
                            "  -l mod    require library 'mod' into global 'mod'\n"
                            "  -l g=mod  require library 'mod' into global 'g'\n"
                            "  -v        show version information\n"
                            "  -E        ignore environment variables\n"
                            "  -W        turn warnings on\n"
                            "  --        stop handling options\n"
                            "  -         stop handling options and execute stdin\n";

/* -e and -l have their value behind them or in the next word, which then is passed over. */
static const char *value_of(struct words words, int *at)
{
    return words.list[*at][2] != 0 ? words.list[*at] + 2 : words.list[++*at];
}

static struct options read_options(struct words words)
{
    struct options options = {.script = words.count};
    for (int i = 1; i < words.count; i++) {
        const char *word = words.list[i];
        if (word[0] != '-' || word[1] == 0) {
            options.script = i;
            return options;
        }
        int alone = word[2] == 0;
        if (word[1] == '-' && alone) {
            options.script = i + 1;
            return options;
        }
        if (word[1] == 'E' && alone) options.clean = 1;
        else if (word[1] == 'i' && alone) options.prompts = options.version = 1;
        else if (word[1] == 'v' && alone) options.version = 1;
        else if (word[1] == 'W' && alone) continue;
        else if (word[1] == 'e' || word[1] == 'l') {
            const char *value = value_of(words, &i);
            if (value == NULL || (alone && value[0] == '-')) options.wrong = word;
            options.runs |= word[1] == 'e';
        } else options.wrong = word;
        if (options.wrong != NULL) return options;
    }
    return options;
}

/* Into the global of its name without a version behind '-', or of the name in front of '='. */
static int require(lua_State *L, const char *what)
{
    const char *equals = strchr(what, '='), *module = equals != NULL ? equals + 1 : what;
    size_t length = equals != NULL ? (size_t)(equals - what) : strcspn(what, "-");
    lua_pushlstring(L, what, length);
    lua_getglobal(L, "require");
    lua_pushstring(L, module);
    int status = script_call(L, 1, 1);
    if (status == LUA_OK) lua_setglobal(L, lua_tostring(L, -2));
    int good = script_check(L, status);
    lua_pop(L, 1);
    return good;
}

static int run_options(lua_State *L, struct words words, int end)
{
    for (int i = 1; i < end && i < words.count; i++) {
        char option = words.list[i][1];
        if (option == 'W') lua_warning(L, "@on", 0);
        if (option != 'e' && option != 'l') continue;
        const char *value = value_of(words, &i);
        if (!(option == 'l' ? require(L, value)
                            : script_run(L, luaL_loadbuffer(L, value, strlen(value), "=(command line)"))))
            return 0;
    }
    return 1;
}

static int run_initial(lua_State *L)
{
    const char *name = "LUA_INIT_5_4", *text = getenv(name);
    if (text == NULL) text = getenv(name = "LUA_INIT");
    if (text == NULL) return 1;
    if (text[0] == '@') return script_run(L, luaL_loadfile(L, text + 1));
    return script_run(L, luaL_loadbuffer(L, text, strlen(text), lua_pushfstring(L, "=%s", name)));
}

static void set_arguments(lua_State *L, struct words words, int script)
{
    int zero = script < words.count ? script : 0;
    lua_createtable(L, words.count - zero, zero + 1);
    for (int i = 0; i < words.count; i++) {
        lua_pushstring(L, words.list[i]);
        lua_rawseti(L, -2, i - zero);
    }
    lua_setglobal(L, "arg");
}

/* The table may have been changed by what ran before. */
static int run_script(lua_State *L, struct words words, int script)
{
    const char *file =
        strcmp(words.list[script], "-") == 0 && strcmp(words.list[script - 1], "--") != 0 ? NULL : words.list[script];
    int status = luaL_loadfile(L, file);
    if (status != LUA_OK) return script_check(L, status);
    if (lua_getglobal(L, "arg") != LUA_TTABLE) luaL_error(L, "'arg' is not a table");
    int table = lua_gettop(L), count = (int)luaL_len(L, table);
    luaL_checkstack(L, count + 3, "too many arguments to script");
    for (int i = 1; i <= count; i++) lua_rawgeti(L, table, i);
    lua_remove(L, table);
    return script_check(L, script_call(L, count, LUA_MULTRET));
}

static int serve(lua_State *L)
{
    struct words words = *(struct words *)lua_touserdata(L, 1);
    struct options options = read_options(words);
    luaL_checkversion(L);
    if (options.wrong != NULL) {
        int value = options.wrong[1] == 'e' || options.wrong[1] == 'l';
        fprintf(stderr, value ? "%s: '%s' needs argument\n" : "%s: unrecognized option '%s'\n", script_program,
                options.wrong);
        fprintf(stderr, Usage, script_program);
        return 0;
    }
    if (options.version) puts(LUA_COPYRIGHT);
    if (options.clean) {
        lua_pushboolean(L, 1);
        lua_setfield(L, LUA_REGISTRYINDEX, "LUA_NOENV");
    }
    luaL_openlibs(L);
    segments_preload(L);
    set_arguments(L, words, options.script);
    lua_gc(L, LUA_GCGEN, 0, 0);
    if (!options.clean && !run_initial(L)) return 0;
    if (!run_options(L, words, options.script)) return 0;
    if (options.script < words.count && !run_script(L, words, options.script)) return 0;
    if (options.prompts) prompt_serve(L);
    else if (options.script >= words.count && !options.runs && !options.version) {
        if (isatty(STDIN_FILENO)) {
            puts(LUA_COPYRIGHT);
            prompt_serve(L);
        } else script_run(L, luaL_loadfile(L, NULL));
    }
    lua_pushboolean(L, 1);
    return 1;
}

int main(int argc, char **argv)
{
    if (argv[0] != NULL && argv[0][0] != 0) script_program = argv[0];
    struct program program = program_begin(argc, argv);
    if (program.help != NULL) {
        printf(Usage, script_program);
        fputs(program.help, stdout);
        return EXIT_SUCCESS;
    }
    /* The others stand where lua5.4 would find them. */
    argv[program.words] = argv[0];
    struct words words = {argc - program.words, argv + program.words};
    if (!memory_begin(script_program)) return EXIT_FAILURE;
    lua_State *L = luaL_newstate();
    if (L == NULL) {
        script_say("cannot create state: not enough memory");
        return EXIT_FAILURE;
    }
    memory_take_over(L);
    lua_pushcfunction(L, serve);
    lua_pushlightuserdata(L, &words);
    int status = lua_pcall(L, 1, 1, 0), good = lua_toboolean(L, -1);
    script_check(L, status);
    lua_close(L);
    if (program.stats) memory_print_stats();
    return status == LUA_OK && good ? EXIT_SUCCESS : EXIT_FAILURE;
}
