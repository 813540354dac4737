#include "memory.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <rum.h>

#include "../../Rum.Client/Pager/Native/share.h"

static struct rum_space heap;

int rum_client_configure(const char *name, const char *value);

static int is_remote(const void *block) { return (uintptr_t)block - heap.start < heap.bytes; }

int memory_begin(const char *program)
{
    if (getenv("RUM_START_TIMEOUT") == NULL) rum_client_configure("RUM_START_TIMEOUT", "1");
    if (rum_client_share(&heap) == 0) return 1;
    /* Who said something that makes no sense is to correct it; without a silo the script runs all the same. */
    int goes_on = strcmp(rum_error_name(rum_last_error_code()), "BadConfiguration") != 0;
    fprintf(stderr, "%s: %s%s\n", program, goes_on ? "the script falls back to local memory: " : "",
            rum_last_error());
    return goes_on;
}

/* The blocks that a state was made with are malloc's, and move here when their size changes. */
static void *move_in(void *block, size_t before, size_t size)
{
    void *moved = rum_alloc(size);
    if (moved == NULL) return NULL;
    memcpy(moved, block, before < size ? before : size);
    free(block);
    return moved;
}

static void *allocate(void *unused, void *block, size_t before, size_t size)
{
    (void)unused;
    if (block == NULL) return size == 0 ? NULL : rum_alloc(size);
    if (size == 0) {
        if (is_remote(block)) rum_free(block);
        else free(block);
        return NULL;
    }
    void *moved = is_remote(block) ? rum_realloc(block, size) : move_in(block, before, size);
    /* Lua relies on it that a block can be made smaller. */
    return moved == NULL && size <= before ? block : moved;
}

void memory_take_over(lua_State *L)
{
    if (heap.bytes > 0) lua_setallocf(L, allocate, NULL);
}

void memory_print_stats(void)
{
    char *text = heap.bytes == 0 ? NULL : rum_client_figures();
    if (text != NULL) fputs(text, stderr);
    free(text);
}
