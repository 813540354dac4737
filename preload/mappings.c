/*
 * The calls on mappings. Those of the kernel's own are passed on; on remote memory they do what they promise there,
 * too: malloc's large blocks are given to madvise by some programs, and mapped memory is unmapped in parts by many.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "areas.h"
#include "helper.h"
#include "pages.h"
#include "remote.h"
#include "settings.h"

#define EXPORT __attribute__((visibility("default")))

enum { PAGE = 4096, AT_LEAST = 64 << 10 }; /* smaller ones would have no pages of their own */

static size_t whole_pages(size_t length) { return (length + PAGE - 1) & -(size_t)PAGE; }

/*
 * Memory to be read and written, anywhere. What is only reserved, a stack, locked or of huge pages remains the
 * kernel's.
 */
static int may_be_remote(size_t length, int protection, int flags)
{
    static const int asked = MAP_PRIVATE | MAP_ANONYMOUS,
                     others = MAP_SHARED | MAP_FIXED | MAP_FIXED_NOREPLACE | MAP_GROWSDOWN | MAP_STACK | MAP_LOCKED
        | MAP_HUGETLB | MAP_32BIT;
    return settings.maps && length >= AT_LEAST && length >= settings.at_least && protection == (PROT_READ | PROT_WRITE)
        && (flags & (asked | others)) == asked;
}

static void *fail(int error)
{
    errno = error;
    return MAP_FAILED;
}

static int is_range(const void *address, size_t length)
{
    return (uintptr_t)address % PAGE == 0 && length > 0 && length <= remote_space.bytes
        && is_remote((const char *)address + length - 1);
}

/* Whether the program may map over a range. The heap would hand out any other address a second time. */
static int claim(char *address, size_t length)
{
    return pages_prepare() && (areas_claim(address, length) || remote_is_allocated(address, length));
}

/* Makes the pager forget a range, so that it evicts nothing from the local mapping that is put there next. */
static int discard_remote(char *address, size_t length)
{
    for (size_t done = 0, run; done < length; done += run) {
        int local;
        run = pages_run(address + done, length - done, PAGE_LOCAL, &local);
        if (!local && helper_discard(address + done, run) != 0) return 0;
    }
    return 1;
}

/* Moves a local mapping over remote memory. */
static void *overlay(void *from, size_t before, char *to, size_t length, int flags)
{
    if (!claim(to, length) || !discard_remote(to, length)) return fail(ENOMEM);
    void *moved = (void *)syscall(SYS_mremap, from, before, length, flags, to);
    if (moved != MAP_FAILED) pages_set(to, length, PAGE_LOCAL);
    return moved;
}

/* MAP_FIXED on remote memory. Allocators do it to have zeros again, and that stays remote; anything else is local. */
static void *map_fixed(char *address, size_t length, int protection, int flags, int file, off_t offset)
{
    static const int plain = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED;
    if (!is_range(address, length)) return fail(EINVAL);
    if ((flags & ~MAP_NORESERVE) == plain && protection == (PROT_READ | PROT_WRITE)
        && pages_count(address, length, PAGE_LOCAL) == 0) {
        return claim(address, length) && mprotect(address, length, protection) == 0 && discard_remote(address, length)
            ? address
            : fail(ENOMEM);
    }
    /* Elsewhere first, so that a call that the kernel refuses changes nothing. */
    void *made = kernel_mmap(NULL, length, protection, flags & ~MAP_FIXED, file, offset);
    if (made == MAP_FAILED) return made;
    void *moved = overlay(made, length, address, length, MREMAP_MAYMOVE | MREMAP_FIXED);
    if (moved == MAP_FAILED) syscall(SYS_munmap, made, length);
    return moved;
}

EXPORT void *mmap(void *address, size_t length, int protection, int flags, int file, off_t offset)
{
    if (may_be_remote(length, protection, flags)) {
        void *start = areas_map(whole_pages(length));
        if (start != NULL) return start;
    }
    if ((flags & (MAP_FIXED | MAP_FIXED_NOREPLACE)) == MAP_FIXED && is_remote(address))
        return map_fixed(address, whole_pages(length), protection, flags, file, offset);
    return kernel_mmap(address, length, protection, flags, file, offset);
}

EXPORT void *mmap64(void *address, size_t length, int protection, int flags, int file, off_t offset)
{
    return mmap(address, length, protection, flags, file, offset);
}

EXPORT int munmap(void *address, size_t length)
{
    if (!is_remote(address)) return (int)syscall(SYS_munmap, address, length);
    if (!is_range(address, length)) {
        errno = EINVAL;
        return -1;
    }
    areas_unmap(address, whole_pages(length));
    return 0;
}

/* mremap of a mapping of the kernel, which may lie over remote memory or be moved there. */
static void *move_local(void *address, size_t before, size_t length, int flags, void *wanted)
{
    if (!is_remote(wanted)) return (void *)syscall(SYS_mremap, address, before, length, flags, wanted);
    if (!is_range(wanted, length) || !(flags & MREMAP_MAYMOVE)) return fail(EINVAL);
    return overlay(address, before, wanted, whole_pages(length), flags);
}

EXPORT void *mremap(void *address, size_t before, size_t length, int flags, ...)
{
    va_list more;
    va_start(more, flags);
    void *wanted = flags & MREMAP_FIXED ? va_arg(more, void *) : NULL;
    va_end(more);
    if (!is_remote(address)) return move_local(address, before, length, flags, wanted);
    if (!is_range(address, before) || length == 0) return fail(EINVAL);
    before = whole_pages(before);
    length = whole_pages(length);
    if (length <= before && !(flags & (MREMAP_FIXED | MREMAP_DONTUNMAP))) {
        if (length < before) areas_unmap((char *)address + length, before - length);
        return address;
    }
    size_t local = pages_count(address, before, PAGE_LOCAL);
    if (local > 0) {
        void *moved = local == before ? move_local(address, before, length, flags, wanted) : fail(EFAULT);
        if (moved != MAP_FAILED && moved != address && !(flags & MREMAP_DONTUNMAP)) areas_unmap(address, before);
        return moved;
    }
    void *moved = (flags & MREMAP_MAYMOVE) && !(flags & (MREMAP_FIXED | MREMAP_DONTUNMAP))
        ? mmap(NULL, length, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)
        : MAP_FAILED;
    if (moved == MAP_FAILED) return fail(ENOMEM);
    memcpy(moved, address, before);
    areas_unmap(address, before);
    return moved;
}

static int advise_remote(void *address, size_t length, int advice)
{
    /*
     * It allows for zeros later, which nobody would be helped by. A child has its parent's remote memory in its own
     * way.
     */
    if (advice == MADV_FREE || advice == MADV_DOFORK || advice == MADV_DONTFORK) return 0;
    return helper_madvise(address, length, advice);
}

EXPORT int madvise(void *address, size_t length, int advice)
{
    if (!is_remote(address)) return (int)syscall(SYS_madvise, address, length, advice);
    if (!pages_any_local() || !is_range(address, length)) return advise_remote(address, length, advice);
    int result = 0;
    for (size_t done = 0, run; done < length && result == 0; done += run) {
        int local;
        char *at = (char *)address + done;
        run = pages_run(at, whole_pages(length) - done, PAGE_LOCAL, &local);
        result = local ? (int)syscall(SYS_madvise, at, run, advice) : advise_remote(at, run, advice);
    }
    return result;
}

EXPORT int posix_madvise(void *address, size_t length, int advice)
{
    /* As the C library has it: this one destroys nothing. */
    if (advice == POSIX_MADV_DONTNEED) return 0;
    return syscall(SYS_madvise, address, length, advice) == 0 ? 0 : errno;
}
