/*
 * librum_script.so: Lua 5.1 as Redis' scripts know it. LuaLibrary.cs binds these names.
 *
 * A script runs on a stack of its own. When it needs the server, the call that runs it returns a request, and
 * rum_script_resume continues it with the reply. So Lua's longjmp never crosses a managed frame, its depth does not
 * depend on the caller's stack, and a script can be abandoned at any point.
 */
#pragma once
#include <stddef.h>

#define SCRIPT_API __attribute__((visibility("default")))

struct vm;

enum script_event {
    /* The message is the script's reply. After compiling it is empty, or an error. */
    SCRIPT_DONE,
    /* Requests. The message is an array of strings in RESP. */
    SCRIPT_CALL,
    SCRIPT_CHECK_ACL,
    SCRIPT_SHA1,
    SCRIPT_LOG,
    /* The script was abandoned. There is no message. */
    SCRIPT_STOPPED,
    SCRIPT_NO_MEMORY,
};

/* Its memory is needed only until rum_script_start returns. */
struct script_job {
    const char *sha; /* 40 digits, under which the compiled script is kept */
    const char *source;
    const char *words; /* the keys, then the arguments, as bulk strings in RESP; NULL: only compile */
    int source_length, words_length, keys, arguments;
    int resp3; /* whether the client's reply is in RESP3 */
};

/* Valid until the next call. */
struct script_message {
    const char *bytes;
    int length, count; /* count: the strings of a request */
    int resp3;         /* whether a request wants its reply in RESP3 */
};

/* NULL: there is no memory for it. */
SCRIPT_API struct vm *rum_script_new(void);
SCRIPT_API void rum_script_free(struct vm *vm);

/* Frees the interpreter and all compiled scripts; the next job makes a new one. Not between begin and end. */
SCRIPT_API void rum_script_reset(struct vm *vm);

/* One thread calls begin, start, resume once for each request, and end. */
SCRIPT_API void rum_script_begin(struct vm *vm);
SCRIPT_API enum script_event rum_script_start(struct vm *vm, const struct script_job *job, struct script_message *out);
SCRIPT_API enum script_event rum_script_resume(struct vm *vm, const char *reply, int size, struct script_message *out);
SCRIPT_API void rum_script_end(struct vm *vm);

/* Abandons the script, also within a library function. Any thread, but only between begin and end. */
SCRIPT_API void rum_script_stop(struct vm *vm);
