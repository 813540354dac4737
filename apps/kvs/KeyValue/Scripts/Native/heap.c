/* All memory of an interpreter, in one list: it is bounded, and can be freed whatever state the interpreter is in. */
#include <string.h>

#include "vm.h"

struct block {
    struct block *next, **link; /* Invariant: *link is this block */
    uint32_t size;              /* with this header */
    bool is_read_only;          /* for a block that holds a Lua table */
};

static struct block *block_of(const void *bytes)
{
    return (struct block *)bytes - 1;
}

static void enlist(struct vm *vm, struct block *block)
{
    block->next = vm->blocks;
    block->link = &vm->blocks;
    if (block->next != NULL) block->next->link = &block->next;
    vm->blocks = block;
    vm->heap_bytes += block->size;
}

static void delist(struct vm *vm, struct block *block)
{
    *block->link = block->next;
    if (block->next != NULL) block->next->link = block->link;
    vm->heap_bytes -= block->size;
}

void *heap_resize(void *bytes, size_t size)
{
    if (bytes == NULL && size == 0) return NULL;
    struct vm *vm = current;
    struct block *old = bytes == NULL ? NULL : block_of(bytes), *block = NULL;
    stops_defer(vm);
    if (old != NULL) delist(vm, old);
    if (size == 0) {
        __real_free(old);
    } else {
        if (size <= BLOCK_BYTES_MAX && vm->heap_bytes + size <= HEAP_BYTES_MAX)
            block = __real_realloc(old, sizeof *block + size);
        if (block == NULL) {
            __real_free(old);
            fiber_abandon(SCRIPT_NO_MEMORY);
        }
        block->size = (uint32_t)(sizeof *block + size);
        block->is_read_only = false;
        enlist(vm, block);
    }
    stops_allow(vm);
    return block == NULL ? NULL : block + 1;
}

void heap_clear(struct vm *vm)
{
    for (struct block *block = vm->blocks, *next; block != NULL; block = next) {
        next = block->next;
        __real_free(block);
    }
    vm->blocks = NULL;
    vm->heap_bytes = 0;
}

bool *heap_read_only(const void *table)
{
    return &block_of(table)->is_read_only;
}

void buffer_add(struct buffer *to, const void *bytes, size_t length)
{
    size_t needed = to->length + length;
    if (needed > to->capacity) {
        to->capacity = needed > BLOCK_BYTES_MAX / 2 ? needed + BLOCK_BYTES_MAX / 64 : 2 * needed;
        to->bytes = heap_resize(to->bytes, to->capacity);
    }
    if (length > 0) memcpy(to->bytes + to->length, bytes, length);
    to->length = needed;
}

/* cjson exits the process when these return NULL. */
void *__wrap_malloc(size_t size)
{
    return heap_resize(NULL, size == 0 ? 1 : size);
}

void *__wrap_realloc(void *bytes, size_t size)
{
    return heap_resize(bytes, size == 0 ? 1 : size);
}

void __wrap_free(void *bytes)
{
    heap_resize(bytes, 0);
}
