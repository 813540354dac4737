#include "instructions.h"

#include <stdint.h>
#include <string.h>
#include <sys/syscall.h>

enum { REX = 0x40, REX_B = 1, REX_R = 4, REX_W = 8, RAX = 0, NO_REGISTER = 16, NUMBERS = 512 };
enum { MOVE_CONSTANT = 0xb8, STORE_CONSTANT = 0xc7, SHORT_JUMP = 0xeb };

/* An instruction that changes at most one register and the flags. */
struct move {
    size_t bytes; /* 0: it is none */
    int to, from; /* from: the register that is copied, if any */
    uint32_t constant;
};

/* Each is what precedes the syscall instruction of a general wrapper. No jump leads into its first five bytes. */
static const char *const wrappers[] = {
    "\x4c\x8b\x4c\x24\x08",                             /* glibc */
    "\x49\x89\xf2\x48\x89\xfa\x48\x89\xce\x48\x89\xdf", /* Go */
    "\x48\x8b\x44\x24\x08",                             /* Go's wrappers that take arguments from the stack */
    "\x48\x8b\x44\x24\x08\x41\x5c",                     /* Go's clone */
    "\x48\x83\xe6\xf0\x48\x83\xee\x08\x48\x89\x0e",     /* musl's clone */
    "\x48\x8b\x72\x10\x48\x8b\x52\x18",                 /* musl's syscall, as Debian compiles it */
};

/* Free Pascal's wrappers reserve their frame, and then move the number and up to six arguments. */
static const char pascal_wrapper[] = "\x48\x8d\x64\x24\xf0\x48\x89\xf8\x48\x89\xf7\x48\x89\xd6\x48\x89\xca"
                                     "\x4d\x89\xc2\x4d\x89\xc8\x4c\x8b\x4d\x10";
enum { PASCAL_BYTES_MIN = 8 };

/* The bytes of an operand, from its ModRM byte on. 0 if it depends on the instruction's address. */
static size_t operand_bytes(const unsigned char *operand)
{
    int mode = *operand >> 6, base = *operand & 7;
    if (mode == 3) return 1;
    if (mode == 0 && base == 5) return 0;
    int has_index = base == 4, is_absolute = mode == 0 && has_index && (operand[1] & 7) == 5;
    return 1 + (size_t)has_index + (mode == 1 ? 1 : mode == 2 || is_absolute ? 4 : 0);
}

static size_t padding_bytes(const unsigned char *code)
{
    size_t prefixes = 0;
    while (prefixes < 3 && (code[prefixes] == 0x66 || code[prefixes] == 0x2e)) prefixes++;
    code += prefixes;
    if (code[0] == 0x0f && code[1] == 0x1f) return prefixes + 2 + operand_bytes(code + 2);
    return code[0] == 0x90 ? prefixes + 1 : 0;
}

static struct move decode(const unsigned char *start)
{
    struct move move = {padding_bytes(start), NO_REGISTER, NO_REGISTER, NUMBERS};
    int rex = (*start & 0xf0) == REX ? *start : 0;
    const unsigned char *code = start + (rex != 0), *end = code + 1 + operand_bytes(code + 1);
    int first = (code[1] >> 3 & 7) | (rex & REX_R ? 8 : 0), high = rex & REX_B ? 8 : 0;
    int second = code[1] >> 6 == 3 ? (code[1] & 7) | high : NO_REGISTER;
    if ((*code & ~7) == MOVE_CONSTANT && !(rex & REX_W)) {
        move.to = (*code & 7) | high;
        memcpy(&move.constant, code + 1, sizeof move.constant);
        end = code + 1 + sizeof move.constant;
    } else if (*code == STORE_CONSTANT && first == 0) {
        move.to = second;
        memcpy(&move.constant, code + 2, sizeof move.constant);
        end += sizeof move.constant;
    } else if (*code == 0x89 /* mov */ || (*code & 0xc7) == 0x01 /* arithmetic between registers */) {
        move.to = second;
        if (*code == 0x89) move.from = first;
    } else if ((*code == 0x8b /* mov */ || *code == 0x63 /* movslq */ || *code == 0x8d /* lea */) && end > code + 1) {
        move.to = first;
        move.from = second;
    } else if (*code == 0x81 || *code == 0x83) { /* arithmetic with a constant */
        move.to = second;
        end += *code == 0x81 ? sizeof move.constant : 1;
    }
    if (move.to != NO_REGISTER) move.bytes = (size_t)(end - start);
    return move;
}

/* Whether the bytes before a constant's move could make it part of a longer instruction. */
static int may_continue(const unsigned char *code)
{
    if (code[-1] == (REX | REX_B) || code[-1] == (REX | REX_W | REX_B)) return 1;
    if (*code == STORE_CONSTANT) return 1; /* compilers give it a prefix */
    return (code[-2] == STORE_CONSTANT && (code[-1] & 0xf8) == 0x40)
        || (code[-3] == STORE_CONSTANT && code[-2] == 0x44);
}

static int is_wrapper(const unsigned char *start, size_t bytes)
{
    for (size_t i = 0; i < sizeof wrappers / sizeof *wrappers; i++)
        if (strlen(wrappers[i]) == bytes && memcmp(wrappers[i], start, bytes) == 0) return 1;
    return 0;
}

/* A bit for each register that holds the number, which the first move loads. */
static unsigned holders_after(struct move move, unsigned holders, int is_first)
{
    unsigned holds = is_first || (holders >> move.from & 1);
    return (holders & ~(1u << move.to)) | holds << move.to;
}

int instructions_lead(const unsigned char *start, const unsigned char *site, struct lead *lead)
{
    lead->number = ANY_CALL;
    lead->bytes = (size_t)(site - start);
    int is_pascal = lead->bytes >= PASCAL_BYTES_MIN && lead->bytes < sizeof pascal_wrapper
        && memcmp(pascal_wrapper, start, lead->bytes) == 0;
    /* It calls mmap through the longest. */
    lead->allocates = is_pascal && lead->bytes == sizeof pascal_wrapper - 1;
    if (is_pascal || is_wrapper(start, lead->bytes)) {
        memcpy(lead->code, start, lead->bytes);
        return 1;
    }
    lead->number = decode(start).constant;
    lead->allocates = lead->number == SYS_mmap || lead->number == SYS_brk;
    lead->bytes = 0;
    if (lead->number >= NUMBERS || may_continue(start)) return 0;
    unsigned holders = 0;
    const unsigned char *code = start;
    while (code < site) {
        if (*code == SHORT_JUMP) {
            code += 2 + code[1];
            continue;
        }
        struct move move = decode(code);
        if (move.bytes == 0 || code + move.bytes > site) return 0;
        holders = holders_after(move, holders, code == start);
        memcpy(lead->code + lead->bytes, code, move.bytes);
        lead->bytes += move.bytes;
        code += move.bytes;
    }
    return code == site && (holders >> RAX & 1);
}

/* Also those that cannot run at another address, or that change no register. */
static struct move decode_any(const unsigned char *start)
{
    struct move move = decode(start);
    size_t prefixes = (*start & 0xf0) == REX;
    const unsigned char *code = start + prefixes;
    size_t operand = operand_bytes(code + 1) != 0 ? operand_bytes(code + 1) : 1 + sizeof(int32_t);
    if (move.bytes != 0) return move;
    if (*start == 0xf8 /* clc */ || *start == 0xf9 /* stc */ || *start == 0xfc /* cld */) move.bytes = 1;
    if (*code == 0x89 || *code == 0x8b || *code == 0x63 || *code == 0x8d) move.bytes = prefixes + 1 + operand;
    if (move.bytes > 1 && *code != 0x89) move.to = (code[1] >> 3 & 7) | (prefixes && (*start & REX_R) ? 8 : 0);
    move.from = NO_REGISTER;
    return move;
}

long instructions_number(const unsigned char *start, const unsigned char *site)
{
    long number = memcmp(start, "\x31\xc0", 2) == 0 ? 0 /* xor %eax, %eax */
        : memcmp(start, "\x48\x89\xf8", 3) == 0     ? ANY_CALL /* mov %rdi, %rax */
        : may_continue(start)                       ? NUMBERS
                                                    : (long)decode(start).constant;
    unsigned holders = 0;
    const unsigned char *code = start;
    while (number < NUMBERS && code < site) {
        struct move move = decode_any(code);
        if (move.bytes == 0) return NO_CALL;
        holders = holders_after(move, holders, code == start);
        code += move.bytes;
    }
    return code == site && (holders >> RAX & 1) ? number : NO_CALL;
}
