/* Loads librum.so as .NET, Java and Python do, and discards remote memory through the C library. */
#include "check.h"

#include <dlfcn.h>
#include <errno.h>
#include <sys/mman.h>

enum { BYTES = 24 << 20 };

static void discards(void)
{
    void *library = dlopen("librum.so", RTLD_NOW);
    CHECK(library != NULL, "%s", dlerror());
    CHECK(((__typeof__(rum_init) *)dlsym(library, "rum_init"))(NULL) == 0, "rum_init");
    char *remote = ((__typeof__(rum_aligned_alloc) *)dlsym(library, "rum_aligned_alloc"))(PAGE, BYTES);
    char *local = mmap(NULL, PAGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    fill(remote, BYTES, 1);
    CHECK(madvise(remote + PAGE, BYTES - PAGE, MADV_DONTNEED) == 0, "%s", strerror(errno));
    verify(remote, PAGE, 1);
    for (size_t at = PAGE; at < BYTES; at += PAGE) CHECK(*(uint64_t *)(remote + at) == 0, "page %zu", at / PAGE);
    *local = 1;
    CHECK(madvise(local, PAGE, MADV_DONTNEED) == 0 && *local == 0, "local memory");
    CHECK(madvise(local + 1, PAGE, MADV_DONTNEED) == -1 && errno == EINVAL, "an invalid address");
}

static const struct test tests[] = {{"discards", discards}};

int main(int argc, char **argv) { return RUN(tests); }
