#define _GNU_SOURCE
#include "own_calls.h"

#include <string.h>

#include "calls.h"
#include "instructions.h"
#include "kernel.h"
#include "mover.h"
#include "program_code.h"

enum { CHUNK_BYTES = 4 * PAGE, MARGIN = 2 * LEAD_BYTES_MAX, WRAPPER_BYTES = 128 };
enum { LOAD_FIRST_ARGUMENT = 0xbf, LOAD_BYTES = 5, CALL = 0xe8, JUMP = 0xe9 };

static int changes_mappings(long number) { return number == SYS_munmap || number == SYS_mremap || number == SYS_shmat; }

static int is_site(const unsigned char *code) { return code[0] == 0x0f && code[1] == 0x05; }

static long number_at(const unsigned char *site)
{
    long number = NO_CALL;
    for (int back = 2; back <= LEAD_BYTES_MAX && number == NO_CALL; back++)
        number = instructions_number(site - back, site);
    return number;
}

static int is_wrapper(int memory, uintptr_t address)
{
    unsigned char code[MARGIN + WRAPPER_BYTES + MARGIN] = {0};
    KERNEL(pread64, memory, code + MARGIN, WRAPPER_BYTES, address);
    for (const unsigned char *at = code + MARGIN; at < code + MARGIN + WRAPPER_BYTES; at++)
        if (is_site(at) && number_at(at) == ANY_CALL) return 1;
    return 0;
}

/* Whether the code passes the number of such a call to a general wrapper of its own. */
static int passes_change(int memory, const unsigned char *code, uintptr_t address)
{
    if (*code != LOAD_FIRST_ARGUMENT || !changes_mappings(code[1]) || memcmp(code + 2, "\0\0", 3) != 0) return 0;
    for (size_t at = LOAD_BYTES; at < LEAD_BYTES_MAX; at++) {
        int32_t distance;
        memcpy(&distance, code + at + 1, sizeof distance);
        if ((code[at] == CALL || code[at] == JUMP) && is_wrapper(memory, address + at + 1 + sizeof distance + distance))
            return 1;
    }
    return 0;
}

/* The kernel copies the code, because the program may unload it meanwhile. */
static uint32_t search_chunk(int memory, uintptr_t start, uintptr_t first, uintptr_t end)
{
    unsigned char chunk[MARGIN + CHUNK_BYTES + MARGIN] = {0}, *code = chunk + MARGIN;
    size_t before = start > first ? MARGIN : 0, left = end - start, bytes = left < CHUNK_BYTES ? left : CHUNK_BYTES;
    KERNEL(pread64, memory, code - before, before + bytes + (bytes < left ? MARGIN : 0), start - before);
    uint32_t found = 0;
    for (size_t at = 0; at < bytes; at++) {
        long number = is_site(code + at) ? number_at(code + at) : NO_CALL;
        if (number == ANY_CALL || calls_is_read(number)) found |= IO_UNSEEN;
        if (changes_mappings(number) || passes_change(memory, code + at, start + at)) found |= IO_UNFOLLOWED;
    }
    return found;
}

void own_calls_search(struct control *control, int memory)
{
    uint32_t found = memory < 0 ? IO_UNSEEN : 0;
    control->io |= IO_SEARCHED;
    for (uintptr_t first, end; memory >= 0 && program_code_take_unsearched(&first, &end);)
        for (uintptr_t start = first; start < end; start += CHUNK_BYTES)
            found |= search_chunk(memory, start, first, end);
    mover_note_io(control->marks ? found & IO_UNSEEN : found);
}
