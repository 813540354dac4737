/*
 * Copies one value of a local page for .NET, with one atomic instruction and without entering managed code.
 * Paging/Regions/ValueCopies.cs is the pager's side, and explains the protocol.
 */
#include <stdatomic.h>
#include <stdint.h>
#include <string.h>

enum { SLOTS = 64, PAGE_SHIFT = 12, LEAF_PAGES = 512, STATE_SHIFT = 62, PRESENT = 2 };
enum { COPIED, NOT_LOCAL, EXPIRED };

struct board {
    _Atomic int64_t epoch, threads;
    struct {
        _Alignas(64) _Atomic(char *) address;
    } slots[SLOTS];
};

struct view {
    struct board *board;
    int64_t epoch;
    char *start, *words;
    int64_t leaf_bytes;
};

static __thread _Atomic(char *) *own_slot __attribute__((tls_model("initial-exec")));

static int is_present(const struct view *view, uint64_t page)
{
    _Atomic uint64_t *words = (_Atomic uint64_t *)(view->words + page / LEAF_PAGES * view->leaf_bytes);
    return words[page % LEAF_PAGES] >> STATE_SHIFT == PRESENT;
}

/* A constant size becomes one instruction. */
static void copy(void *to, const void *from, size_t bytes)
{
    if (bytes == 4) memcpy(to, from, 4);
    else if (bytes == 8) memcpy(to, from, 8);
    else memcpy(to, from, bytes);
}

/* The value must lie within the segment. */
__attribute__((visibility("default"))) int rum_client_copy_value(const struct view *view, uint64_t offset, void *value,
                                                                 uint32_t bytes, int writes)
{
    struct board *board = view->board;
    uint64_t page = offset >> PAGE_SHIFT;
    char *address = view->start + offset, *none = NULL;
    if (own_slot == NULL) own_slot = &board->slots[board->threads++ % SLOTS].address;
    if ((offset + bytes - 1) >> PAGE_SHIFT != page || !atomic_compare_exchange_strong(own_slot, &none, address))
        return NOT_LOCAL;
    int result = board->epoch != view->epoch ? EXPIRED : is_present(view, page) ? COPIED : NOT_LOCAL;
    if (result == COPIED) copy(writes ? address : value, writes ? value : address, bytes);
    atomic_store_explicit(own_slot, NULL, memory_order_release);
    return result;
}
