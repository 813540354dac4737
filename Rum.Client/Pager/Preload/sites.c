#define _GNU_SOURCE
#include "sites.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>

#include "hooks.h"
#include "instructions.h"
#include "kernel.h"

enum { STUBS_BYTES = 16 * PAGE, STUB_BYTES_MAX = LEAD_BYTES_MAX + 48, JUMP_BYTES = 5 };

/* Decoding looks so far beyond the bytes that it is asked about. */
enum { LOOKS_BEHIND = 3, LOOKS_AHEAD = 8 };

static const char *const refused = "its code cannot be changed. A policy such as SELinux or systemd's "
                                   "MemoryDenyWriteExecute may forbid that; rum swap works without it";

/* The code that is run in place of the leads. */
struct stubs {
    unsigned char *next, *end;
    int allocations, failed; /* allocations: redirected calls that can give the program memory */
};

int sites_overwrite(unsigned char *code, const void *bytes, size_t count)
{
    uintptr_t start = (uintptr_t)code & -(uintptr_t)PAGE, length = (uintptr_t)code + count - start;
    if (KERNEL(mprotect, start, length, PROT_READ | PROT_WRITE | PROT_EXEC) != 0) return 0;
    memcpy(code, bytes, count);
    KERNEL(mprotect, start, length, PROT_READ | PROT_EXEC);
    return 1;
}

static void emit(struct stubs *stubs, const char *code, uint64_t operand, size_t operand_bytes)
{
    stubs->next = (unsigned char *)stpcpy((char *)stubs->next, code);
    memcpy(stubs->next, &operand, operand_bytes);
    stubs->next += operand_bytes;
}

/* A system call destroys rcx and r11 anyway. Nothing here uses the stack or changes the flags. */
static void redirect(struct stubs *stubs, unsigned char *start, const unsigned char *site, const struct lead *lead)
{
    intptr_t distance = stubs->next - (start + JUMP_BYTES);
    stubs->failed |= distance != (int32_t)distance || stubs->next + STUB_BYTES_MAX > stubs->end;
    if (stubs->failed) return;
    memcpy(stubs->next, lead->code, lead->bytes);
    stubs->next += lead->bytes;
    emit(stubs, "\x49\xbb", (uintptr_t)hooks_active, 8);   /* movabs $hooks_active, %r11 */
    emit(stubs, "\x0f\xb6\xc8\x41\x0f\xb6\x0c\x0b", 0, 0); /* movzbl %al, %ecx; movzbl (%r11,%rcx), %ecx */
    emit(stubs, "\x49\xbb", (uintptr_t)site, 8);           /* movabs $site, %r11 */
    emit(stubs, "\xe3\x0c\x48\xb9", (uintptr_t)hooks_entry, 8); /* jrcxz 1f; movabs $hooks_entry, %rcx */
    emit(stubs, "\xff\xe1\x41\xff\xe3", 0, 0);                  /* jmp *%rcx; 1: jmp *%r11 */
    uint64_t jump = 0xe9 | (uint64_t)distance << 8;
    stubs->failed = !sites_overwrite(start, &jump, JUMP_BYTES);
    stubs->allocations += lead->allocates;
}

/* The next bytes that could be a syscall instruction, or the end. It tests eight places at once. */
static unsigned char *next_site(unsigned char *at, unsigned char *end)
{
    typedef uint64_t __attribute__((aligned(1), may_alias)) word;
    const uint64_t ones = UINT64_MAX / 0xff;
    for (; at < end; at += sizeof(word)) {
        uint64_t differences = (*(word *)at ^ 0x0f * ones) | (*(word *)(at + 1) ^ 0x05 * ones),
                 matches = (differences - ones) & ~differences & 0x80 * ones;
        if (matches != 0) return at + __builtin_ctzl(matches) / 8;
    }
    return end;
}

static void search(struct stubs *stubs, uintptr_t address, size_t bytes)
{
    unsigned char *first = (unsigned char *)address + LOOKS_BEHIND, *end = (unsigned char *)address + bytes;
    if (whole_pages((uintptr_t)end) - (uintptr_t)end < LOOKS_AHEAD) end -= LOOKS_AHEAD;
    for (unsigned char *site = next_site(first, end); site < end; site = next_site(site + 1, end)) {
        struct lead lead;
        for (unsigned char *start = site - JUMP_BYTES; start >= first && site - start <= LEAD_BYTES_MAX; start--)
            if (instructions_lead(start, site, &lead) && (lead.number == ANY_CALL || hooks_concern(lead.number)))
                redirect(stubs, start, site, &lead);
    }
}

/* A segment that begins with the headers may also hold constants, such as an embedded program. */
static void search_sections(struct stubs *stubs, const struct image *image, const Elf64_Phdr *part)
{
    Elf64_Ehdr header = {0};
    long file = KERNEL(openat, AT_FDCWD, image->path, O_RDONLY | O_CLOEXEC);
    KERNEL(pread64, file, &header, sizeof header, 0);
    int is_same_file = memcmp(&header, (void *)(image->bias + part->p_vaddr), sizeof header) == 0;
    for (size_t i = 0; is_same_file && i < header.e_shnum; i++) {
        Elf64_Shdr section = {0};
        KERNEL(pread64, file, &section, sizeof section, header.e_shoff + i * sizeof section);
        uint64_t offset = section.sh_addr - part->p_vaddr;
        if ((section.sh_flags & SHF_EXECINSTR) && offset < part->p_filesz && section.sh_size <= part->p_filesz - offset)
            search(stubs, image->bias + section.sh_addr, section.sh_size);
    }
    KERNEL(close, file);
}

/* Below the image, where a jump reaches them and no heap grows. */
static long map_stubs(const struct image *image)
{
    const Elf64_Phdr *part = image->parts;
    while (part->p_type != PT_LOAD) part++;
    uintptr_t wanted = ((image->bias + part->p_vaddr) & -(uintptr_t)PAGE) - STUBS_BYTES;
    return KERNEL(mmap, wanted, STUBS_BYTES, PROT_READ | PROT_WRITE | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
}

const char *sites_redirect(const struct image *image)
{
    long start = map_stubs(image);
    if (kernel_failed(start)) return refused;
    struct stubs stubs = {.next = (unsigned char *)start, .end = (unsigned char *)start + STUBS_BYTES};
    for (const Elf64_Phdr *part = image->parts; part < image->parts + image->part_count; part++) {
        if (part->p_type != PT_LOAD || part->p_flags != (PF_R | PF_X)) continue;
        if (part->p_offset == 0) search_sections(&stubs, image, part);
        else search(&stubs, image->bias + part->p_vaddr, part->p_filesz);
    }
    KERNEL(mprotect, start, STUBS_BYTES, PROT_READ | PROT_EXEC);
    KERNEL(madvise, start, STUBS_BYTES, MADV_RANDOM);
    if (stubs.failed) return refused;
    if (stubs.allocations == 0) return "its calls of mmap were not found, as in a compressed program; use rum swap";
    return hooks_begin() ? NULL : "there is no address space left (ulimit -v)";
}
