/* Ways to install a guard on a remote page. JobMessageTests.cs reads stderr. */
#include "check.h"

#include <sys/mman.h>

#include "direct.h"

enum { BYTES = 64 << 20, GUARD_INSTALL = 102 };

/* RUM searches all code that is mapped in, so each way has a page of its own, and the others are hidden. */
#define APART __attribute__((noinline, aligned(PAGE), section("ways")))

/* The last of them must not share its page with the code that follows. */
__asm__(".pushsection ways, 1, \"ax\"; .balign 4096; .popsection");

typedef long way(char *page);

APART long own_madvise(char *start, long bytes, long advice) { return DIRECTLY(madvise, start, bytes, advice); }

APART long own_syscall(long number, long a, long b, long c) { return direct_call(number, a, b, c, 0, 0, 0); }

APART long by_inline(char *page) { return DIRECTLY(madvise, page, PAGE, GUARD_INSTALL); }

APART long by_madvise(char *page) { return own_madvise(page, PAGE, GUARD_INSTALL); }

APART long by_syscall(char *page) { return own_syscall(SYS_madvise, (long)page, PAGE, GUARD_INSTALL); }

APART long by_variable(char *page)
{
    static volatile long advice = GUARD_INSTALL;
    return DIRECTLY(madvise, page, PAGE, advice);
}

APART long by_passed_variable(char *page)
{
    static volatile long advice = GUARD_INSTALL;
    return own_syscall(SYS_madvise, (long)page, PAGE, advice);
}

APART long by_other_advice(char *page) { return DIRECTLY(madvise, page, PAGE, MADV_WILLNEED); }

APART long by_library(char *page)
{
    return madvise(page, PAGE, GUARD_INSTALL) | syscall(SYS_madvise, page, PAGE, GUARD_INSTALL);
}

static void hide(void *code) { CHECK(mprotect(code, PAGE, PROT_READ) == 0, "mprotect"); }

static char *guard(way *chosen)
{
    way *const ways[] = {by_inline, by_madvise, by_syscall, by_variable, by_passed_variable};
    if (chosen != by_madvise) hide((void *)own_madvise);
    for (size_t i = 0; i < sizeof ways / sizeof *ways; i++)
        if (ways[i] != chosen) hide((void *)ways[i]);
    char *memory = mmap(NULL, BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    fill(memory, BYTES, 1);
    CHECK(chosen(memory) == 0, "installing");
    return memory;
}

/* Unmapping removes the kernel's trace. */
static void inline_call(void) { munmap(guard(by_inline), BYTES); }

static void wrapper_of_madvise(void) { munmap(guard(by_madvise), BYTES); }

static void wrapper_of_any_call(void) { munmap(guard(by_syscall), BYTES); }

static void computed_advice(void) { munmap(guard(by_variable), BYTES); }

static void computed_argument(void) { munmap(guard(by_passed_variable), BYTES); }

static void trace_in_the_kernel(void)
{
    guard(by_variable);
    hide((void *)by_variable);
}

static void other_advice(void) { guard(by_other_advice); }

static void library(void) { guard(by_library); }

static const struct test tests[] = {
    {"inline_call", inline_call},
    {"wrapper_of_madvise", wrapper_of_madvise},
    {"wrapper_of_any_call", wrapper_of_any_call},
    {"computed_advice", computed_advice},
    {"computed_argument", computed_argument},
    {"trace_in_the_kernel", trace_in_the_kernel},
    {"other_advice", other_advice},
    {"library", library},
};

int main(int argc, char **argv) { return RUN(tests); }
