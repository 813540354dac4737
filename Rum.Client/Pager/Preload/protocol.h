/* What a process exchanges with the pager of its job. The other end is Jobs/Processes/JobProtocol.cs. */
#ifndef RUM_PRELOAD_PROTOCOL_H
#define RUM_PRELOAD_PROTOCOL_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

enum { PROTOCOL_VERSION = 9, BATCH_PAGES = 256, REASON_BYTES = 1000 };

/* Messages on the socket. JOIN carries the descriptors below; the pager replies to all but LOOK. */
enum { MESSAGE_JOIN = 1, MESSAGE_FORK, MESSAGE_LOOK, MESSAGE_ROOM, MESSAGE_UNPAGED, MESSAGE_END };
enum { FILE_FAULTS, FILE_CONTROL, FILE_PAGEMAP, FILE_SMAPS, FILE_STATM, FILE_STDERR, FILES };

/*
 * MARKED_ONLY: page only mappings with MADV_SEQUENTIAL. Otherwise: all but those with MADV_RANDOM.
 * NO_PAGEMAP: the process may not open its page map, so the pager does.
 * FIRST: the job ends with this process.
 */
enum { JOIN_MARKED_ONLY = 1, JOIN_KEEP_STDERR = 2, JOIN_NO_PAGEMAP = 4, JOIN_FIRST = 8 };

/* The argument of MESSAGE_UNPAGED is the bytes of whole pages plus one of these. A refusal is a warning to print. */
enum { UNPAGED_STACK, UNPAGED_LOCKED, UNPAGED_FILE, UNPAGED_SHARED };

struct message {
    uint32_t version, kind;
    uint64_t argument; /* JOIN: its flags; FORK, END: the sender's secret; ROOM: bytes that will not be paged */
};

struct reply {
    uint32_t refused;
    char reason[REASON_BYTES];
};

/*
 * The mover carries out WATCH and STOP itself, and sends MESSAGE_LOOK for the others. For the job's summary, the first
 * process sends STATISTICS before its exit, and the others PEAK.
 */
enum {
    REQUEST_NONE,
    REQUEST_WATCH,
    REQUEST_GROW,
    REQUEST_FORKED,
    REQUEST_STATISTICS,
    REQUEST_REMAPPED,
    REQUEST_STOP,
    REQUEST_PEAK,
    REQUEST_COLD,
};

/*
 * The mover must not touch a mapping that has changed since the pager chose its pages. The kernel refuses that only
 * until the pager has read the change. So the two take turns through a gate: the mover enters it for each move, and the
 * pager to read messages. The pager leaves it CLOSED if it has read a change, until the mover has answered everything.
 */
enum { GATE_MOVER = 1, GATE_PAGER = 2, GATE_CLOSED = 4, GATE_AWAITED = 8 };

/*
 * Pages that have to be copied are PROTECTED first, and others if the pager asks for that. It then answers whether the
 * kernel may have PINNED any.
 */
enum { BATCH_IDLE, BATCH_ASKED, BATCH_MOVED, BATCH_PROTECTED, BATCH_UNPINNED, BATCH_PINNED };

/*
 * What the library knows of the process's I/O. UNSEEN: its reads bypass the C library. RING_SEEN: it has set up an
 * io_uring through the C library. RING_REGISTERS: it has registered buffers or files with one. SEARCHED: own_calls.h
 * has seen all its code. UNFOLLOWED: that code changes mappings in a way that needs markers, and there are none.
 */
enum { IO_UNSEEN = 1, IO_RING_SEEN = 2, IO_RING_REGISTERS = 4, IO_SEARCHED = 8, IO_UNFOLLOWED = 16 };

/* What became of a page of a batch. The contents of MOVED and COPIED pages are in the control area. */
enum { PAGE_BUSY, PAGE_KEPT, PAGE_MISSING, PAGE_MOVED, PAGE_COPIED };

/* Shared memory. The pager trusts none of it beyond this process's own data. */
struct control {
    _Atomic uint32_t bell;    /* incremented to wake the mover */
    _Atomic uint32_t request; /* reset by whoever answers it */
    _Atomic uint32_t batch;
    _Atomic uint32_t watched; /* whether new mappings must be registered */
    _Atomic uint32_t evicted; /* whether a page has ever left this process */
    uint32_t batch_pages;
    uint64_t secret;
    /* WATCH, COLD: the range; GROW: bytes that are mapped, and then bytes that may be; JOIN: bytes of smaps in pages */
    uint64_t start, bytes;
    uint64_t addresses[BATCH_PAGES];
    uint8_t outcomes[BATCH_PAGES];
    uint32_t moves; /* whether the kernel can move pages */
    _Atomic uint32_t gate;
    _Atomic uint32_t pager_sleeps, mover_sleeps; /* whether it must be woken for finished or new work */
    _Atomic uint64_t landing; /* where mremap is taking a run; once it has, the pager reads despite the gate */
    uint32_t runs;            /* how many were copied so far */
    uint32_t doubtful_first, doubtful_end; /* a batch's last one, if the mappings may have changed just before it */
    _Atomic uint32_t io;
    _Atomic uint32_t checks_moves; /* the batch needs that answer before its moves; reset when it has come */
    uint32_t marks;                /* whether the kernel keeps a marker for a page that has left (RemoteMarkers.cs) */
    uint8_t unmarked[BATCH_PAGES]; /* the page has left without one, so the pager must set it */
    _Atomic uint32_t executes;     /* the first process is in exec, so the job does not end with this connection */
    _Alignas(4096) char pages[BATCH_PAGES][4096];
};

_Static_assert(offsetof(struct control, addresses) == 48 && offsetof(struct control, pages) == 4096, "JobProtocol.cs");

#endif
