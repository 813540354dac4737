/*
 * Memory that a program gives back without freeing it: all of the range reads as zeros, whether its pages were here or
 * not.
 */
#include <rum.h>

/* Brought by rum.h alone, as the original's headers did. */
static const uint8_t Old = 0x5A;

#include "check.h"

#include <errno.h>
#include <sys/mman.h>

enum { PAGES = 6144, FROM = 100, TO = PAGES * PAGE - 200 };

static void is_zero_between(const char *p, size_t from, size_t to)
{
    for (size_t i = 0; i < (size_t)PAGES * PAGE; i += i < PAGE || i >= (size_t)(PAGES - 1) * PAGE ? 1 : PAGE / 2)
        CHECK(p[i] == (i >= from && i < to ? 0 : Old), "byte %zu is %d", i, p[i]);
}

static void drops_what_is_here_and_what_is_not(void)
{
    begin();
    char *p = rum_aligned_alloc(PAGE, (size_t)PAGES * PAGE);
    CHECK(p != NULL, "rum_aligned_alloc");
    memset(p, Old, (size_t)PAGES * PAGE);
    CHECK(rum_discard(p + FROM, TO - FROM) == 0, "rum_discard");
    is_zero_between(p, FROM, TO);
    memset(p, Old, (size_t)PAGES * PAGE);
    CHECK(rum_discard(p + FROM, PAGE / 2) == 0, "of a part of a page");
    is_zero_between(p, FROM, FROM + PAGE / 2);
    CHECK(rum_discard(&p, sizeof p) != 0, "of local memory");
    CHECK_ERROR(rum_last_error_code(), "BadPointer");
    finish();
}

static void keeps_the_kernels_promise(void)
{
    begin();
    size_t size = (size_t)PAGES * PAGE;
    HASH_TYPE key = rum_key("discarded");
    char *heap = rum_aligned_alloc(PAGE, size), *named = rum_alloc_hash(size - 10, key);
    CHECK(heap != NULL && named != NULL, "allocate");
    memset(heap, Old, size);
    memset(named, Old, size - 10);
    CHECK(madvise(heap + PAGE, size - 2 * PAGE, MADV_DONTNEED) == 0, "%s", strerror(errno));
    is_zero_between(heap, PAGE, size - PAGE);
    CHECK(madvise(named, size - 10, MADV_DONTNEED) == 0, "%s", strerror(errno));
    for (size_t i = 0; i < size - 10; i += PAGE) CHECK(named[i] == 0, "page %zu", i / PAGE);
    CHECK(rum_free(named) == 0, "rum_free");
    char *local = mmap(NULL, PAGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    *local = 1;
    CHECK(madvise(local, PAGE, MADV_DONTNEED) == 0 && *local == 0, "local memory as ever");
    CHECK(madvise(local + 1, PAGE, MADV_DONTNEED) == -1 && errno == EINVAL, "errors as ever");
    finish();
}

static const struct test tests[] = {
    {"drops_what_is_here_and_what_is_not", drops_what_is_here_and_what_is_not},
    {"keeps_the_kernels_promise", keeps_the_kernels_promise},
};

int main(int argc, char **argv) { return RUN(tests); }
