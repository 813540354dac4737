/* What the parts of librum_script.so share. */
#pragma once
#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "script.h"

enum {
    SHA_DIGITS = 40,
    /* Of a result, and of a value that cmsgpack unpacks. */
    DEPTH_MAX = 1000,
    /* Lua's matcher recurses at most once for each repetition or capture in a pattern, with about 100 bytes a frame. */
    PATTERN_ITEMS_MAX = 200000,
    STACK_BYTES = 64 << 20,
    HEAP_BYTES_MAX = 512 << 20,
    /* cjson reserves six times a string's length and counts in an int. */
    BLOCK_BYTES_MAX = 256 << 20,
};

struct buffer {
    char *bytes;
    size_t length, capacity;
};

struct span {
    const char *at, *end;
};

union real {
    float narrow;
    double wide;
    uint32_t narrow_bits;
    uint64_t wide_bits;
};

struct vm {
    /* fiber.c */
    char *stack;
    jmp_buf host, fiber;
    bool has_fiber;
    enum script_event event;
    pthread_t thread;
    /* Invariant: while in_lua is set, the thread holds no lock and changes nothing that outlives the interpreter. */
    atomic_bool in_lua, must_stop;

    /* heap.c */
    struct block *blocks;
    size_t heap_bytes;

    /* The interpreter. All that it points to is in the heap. */
    lua_State *lua;
    bool is_spoiled; /* it must not run another job */
    struct buffer message, packed;
    int message_count;
    uint64_t random;

    /* The job. */
    const struct script_job *job;
    struct span reply;
    bool client_resp3, script_resp3;
};

/* That of the calling thread, between rum_script_begin and rum_script_end. The signal handler reads it too. */
extern _Thread_local struct vm *current __attribute__((tls_model("initial-exec")));

/* fiber.c */
bool fiber_map(struct vm *vm);
void fiber_unmap(struct vm *vm);
void fiber_forget(struct vm *vm);
void fiber_adopt(struct vm *vm);
void fiber_interrupt(struct vm *vm);
enum script_event fiber_enter(struct vm *vm);
void fiber_yield(enum script_event event);
_Noreturn void fiber_abandon(enum script_event why);

/* Around what must not be abandoned halfway. */
static inline void stops_defer(struct vm *vm)
{
    atomic_store_explicit(&vm->in_lua, false, memory_order_relaxed);
    atomic_signal_fence(memory_order_seq_cst);
}

static inline void stops_allow(struct vm *vm)
{
    atomic_signal_fence(memory_order_seq_cst);
    atomic_store_explicit(&vm->in_lua, true, memory_order_relaxed);
    atomic_signal_fence(memory_order_seq_cst);
    if (atomic_load_explicit(&vm->must_stop, memory_order_relaxed)) fiber_abandon(SCRIPT_STOPPED);
}

/* The C library's. The linker's --wrap sends malloc, realloc and free, which cjson calls, to heap.c. */
void *__real_realloc(void *bytes, size_t size);
void __real_free(void *bytes);

/* heap.c. At a limit these abandon the script, so they never fail. */
void *heap_resize(void *bytes, size_t size);
void heap_clear(struct vm *vm);
bool *heap_read_only(const void *table);
void buffer_add(struct buffer *to, const void *bytes, size_t length);

/* job.c */
void job_run(void);

/* sandbox.c */
void sandbox_open(lua_State *L);
int sandbox_load(lua_State *L, const char *source, size_t length, const char *name);

/* to_lua.c */
void push_reply(lua_State *L, struct span *reply);
/* Replaces the value on top by a table that has it as its only field. Returns 1. */
int wrap_in_table(lua_State *L, const char *field);

/* to_resp.c. They add to the message. */
void write_header(char kind, long long number);
void write_bulk(const char *bytes, size_t length);
void write_number_as_bulk(double number);
void write_line(char kind, const char *text);
bool write_result(lua_State *L, int depth);

/* Each leaves its table on the stack. */
int open_redis(lua_State *L);
int open_cmsgpack(lua_State *L);
int open_struct(lua_State *L);
