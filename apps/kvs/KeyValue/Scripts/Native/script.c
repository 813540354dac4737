/* The functions of script.h. They run on the caller's stack, and never call Lua. */
#include <stdlib.h>
#include <time.h>

#include "vm.h"

/* An interpreter that holds more after a job is replaced, which also drops the scripts that are no longer used. */
enum { IDLE_BYTES_MAX = 64 << 20 };

_Thread_local struct vm *current;

struct vm *rum_script_new(void)
{
    struct vm *vm = calloc(1, sizeof *vm);
    if (vm == NULL || !fiber_map(vm)) {
        __real_free(vm);
        return NULL;
    }
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    vm->random = (uint64_t)now.tv_sec << 30 ^ (uint64_t)now.tv_nsec;
    return vm;
}

void rum_script_free(struct vm *vm)
{
    heap_clear(vm);
    fiber_unmap(vm);
    __real_free(vm);
}

/* Without lua_close: an abandoned interpreter may be in any state. */
void rum_script_reset(struct vm *vm)
{
    heap_clear(vm);
    fiber_forget(vm);
    vm->lua = NULL;
    vm->is_spoiled = false;
    vm->message = vm->packed = (struct buffer){0};
}

void rum_script_begin(struct vm *vm)
{
    current = vm;
    fiber_adopt(vm);
}

static enum script_event advance(struct vm *vm, struct script_message *out)
{
    enum script_event event = fiber_enter(vm);
    *out = (struct script_message){0};
    if (event < SCRIPT_STOPPED)
        *out = (struct script_message){vm->message.bytes, (int)vm->message.length, vm->message_count, vm->script_resp3};
    return event;
}

enum script_event rum_script_start(struct vm *vm, const struct script_job *job, struct script_message *out)
{
    vm->job = job;
    return advance(vm, out);
}

enum script_event rum_script_resume(struct vm *vm, const char *reply, int size, struct script_message *out)
{
    vm->reply = (struct span){reply, reply + size};
    return advance(vm, out);
}

void rum_script_end(struct vm *vm)
{
    current = NULL;
    if (vm->event != SCRIPT_DONE || vm->is_spoiled || vm->heap_bytes > IDLE_BYTES_MAX) rum_script_reset(vm);
}

void rum_script_stop(struct vm *vm)
{
    fiber_interrupt(vm);
}
