/*
 * RUM: memory that lives in silos across the network and is used by plain loads and stores.
 *
 *   #include <rum.h>
 *
 *   if (rum_init(NULL) != 0) { fprintf(stderr, "%s\n", rum_last_error()); return 1; }
 *   char *memory = rum_alloc((size_t)8 << 30);
 *   ... use it ...
 *   rum_free(memory);
 *   rum_end();
 *
 * Every function may be called from any thread. Functions that return a pointer return NULL when they fail, the others
 * that can fail return 0 or an error code; rum_last_error() then says why in words. A load or store can't return an
 * error: while its page can't be had it waits (RUM_FAULT_TIMEOUT seconds, default for ever), then the process gets
 * SIGBUS; at once where its silo is gone for good (ShardLost).
 *
 * A child made by fork() has none of the parent's remote memory and may only exec or _exit; its calls fail.
 * mlock and mlockall have no effect on remote memory, and don't keep it here; rum_pin does.
 *
 * With RUM_TRANSPORT=dpdk, pages go over UDP while a DPDK path fails, unless RUM_DPDK_FALLBACK=off.
 *
 * Settings come from the environment: RUM_MACHINES (a machines.csv, instead of rum_init(NULL)'s local silo), RUM_CACHE
 * (local bytes, 64M), RUM_TRANSPORT (auto, shm, udp, dpdk), RUM_DPDK (EAL arguments, see docs/operating/dpdk.md),
 * RUM_UDP_PAYLOAD (bytes per frame, 256 to 4096; by the path's MTU), RUM_PAGER (auto, move, copy), RUM_FAULT_TIMEOUT
 * and RUM_LEASE (seconds), RUM_START_TIMEOUT (how long rum_init looks for a silo, 8 s), RUM_LOG (error, warn, info,
 * debug), RUM_FAULT (handler, inline), RUM_RELAY (on, off: whether pages go through another silo while theirs can't be
 * reached from here but from there), RUM_COPIES (of each page, 1 to 5; as the cluster is configured), RUM_PAGE_TRACE (a
 * file that notes which pages are used, see docs/reference/benchmarks.md), RUM_KEY_FILE (the program's key, where the
 * silos want one: docs/operating/security.md), RUM_METRICS (the port at which Prometheus finds the program's counters:
 * docs/reference/metrics.md), RUM_OTLP (a collector of OpenTelemetry for counters and traces, http://host:port:
 * docs/reference/metrics.md), RUM_SHARE_CPU (auto, on, off: whether the pager shares the CPU of a thread that faults,
 * see docs/reference/settings.md), RUM_PAGERS (threads that resolve faults, 1 to 16; auto starts them on load),
 * RUM_WORKERS (threads that write back and read ahead, 0 to 8; auto starts them on load).
 *
 * RUM_FAULT=inline: the faulting thread fetches its page itself, out of SIGBUS, instead of waiting for a thread of the
 * library. Faster, and no privilege is needed; in return system calls on remote memory that isn't pinned (rum_pin) fail
 * with EFAULT, futexes (so mutexes) must not stand in remote memory, no thread may block SIGBUS, and a handler of
 * SIGBUS is to be installed before rum_init. docs/reference/page-faults.md has it all.
 *
 * The kernel may use memory after a system call has returned. An evicted physical page is never reused, so zero-copy
 * sends, vmsplice and direct writes need no pin if the buffer stays unchanged until they complete. Eviction cannot tell
 * which pages the following uses concern, so all writable remote memory stays local during them, with a message:
 *  - O_DIRECT reads from network and FUSE file systems, and every read from a FUSE mount with direct_io or from 9p
 *    without a cache;
 *  - where pages are copied, every O_DIRECT read and every use of io_uring, RDMA or a GPU. Pages are copied with
 *    RUM_PAGER=copy and on kernels that cannot move them safely (rum_init then says so on stderr).
 * With RUM_DMA=pinned, paging continues, and data is lost unless rum_pin covers those buffers from start to end.
 * madvise(MADV_HUGEPAGE) has no effect on remote memory. Do not bypass the library's madvise to give that advice (by a
 * direct system call, or after dlopen): many kernels can hang or crash when they move a huge page.
 *
 * C11 and C++17. In C++ rum_alloc and rum_free are overloaded as below; in C the names with a suffix do the same.
 */
#ifndef RUM_INCLUDE_RUM_H
#define RUM_INCLUDE_RUM_H

#include <stddef.h>
#include <stdint.h>

#include "Location.h"
#include "hash_type.h"

#ifdef __cplusplus
extern "C" {
#endif

/* How rum_open opens a named segment. */
#define RUM_READ 0           /* read-only: stores fail with SIGSEGV */
#define RUM_WRITE 1          /* for writing: fails while another session writes */
#define RUM_WRITE_ELSE_READ 2 /* for writing if nobody does, else read-only */

/* The longest name that the cluster stores and shows, in bytes. */
#define RUM_NAME_MAX 255

/* Flags of rum_create and rum_alloc_segment. */
#define RUM_SPARSE 1u        /* charge nothing up front; a later store may then find the silos full */
#define RUM_RACKS 2u         /* copies in different racks, of which there must be as many */
#define RUM_ANY_RACK 4u      /* copies anywhere, though the cluster's default is different racks */
#define RUM_COPIES(n) ((unsigned)(n) << 8) /* 1 to 5 copies of each page, each on another silo */

/*
 * Connects to the silos. machines_csv: a file with a line "ip[:port],mac" per silo; NULL: RUM_MACHINES, else the silo
 * of "rum silo run --dev" on this machine. Returns 0 or an error code.
 */
int rum_init(const char *machines_csv);

/*
 * Writes named segments back, gives all anonymous memory up and disconnects. Remote pointers are invalid afterwards.
 * Operations on files that are under way fail, and are told so before it returns. Returns 0 or an error code.
 */
int rum_end(void);

/*
 * Allocates size bytes, contents undefined, aligned for every type. Below 32 KiB no round trip and no page of its own.
 */
void *rum_alloc(size_t size);

/* Allocates at a multiple of alignment, a power of two. */
void *rum_aligned_alloc(size_t alignment, size_t size);

/* The same under its older name. */
void *rum_memalign(size_t alignment, size_t size);

/* Allocates num * size bytes of zeros. */
void *rum_calloc(size_t num, size_t size);

/* Makes an allocation larger or smaller, in place or elsewhere; NULL leaves the old one as it is. (NULL, size)
 * allocates, (pointer, 0) frees. A named segment that is open more than once in this process can't be resized
 * (SegmentBusy): the others would go on by its old size. */
void *rum_realloc(void *pointer, size_t size);

/*
 * Gives memory back. Any pointer that an allocating function returned: anonymous memory and segments that are open for
 * writing are freed, a segment that is open read-only is closed. NULL does nothing. Returns 0, or an error code for a
 * pointer that RUM didn't give out or that was freed already, or for a named segment that others have open
 * (SegmentBusy). Nothing is changed then.
 */
int rum_free(void *pointer);

/* Bytes that may be used at a pointer that an allocating function returned; 0 for others. */
size_t rum_usable_size(const void *pointer);

/* A segment of its own on the silo at a place. */
void *rum_alloc_location(size_t size, Location location);

/* A named segment, which outlives the program. Fails when the key exists. */
void *rum_alloc_hash(size_t size, HASH_TYPE key);

/* A named segment on the silo at a place. */
void *rum_alloc_hash_location(size_t size, HASH_TYPE key, Location location);

/*
 * A segment of its own: key NULL for an anonymous one, location NULL for anywhere, flags 0 or RUM_SPARSE, RUM_RACKS or
 * RUM_ANY_RACK, RUM_COPIES(n) combined. A sparse segment may be far larger than what the silos hold. With
 * RUM_COPIES(n), 1 to 5, each page is on n silos; with RUM_RACKS in different racks (rum silo run --label); fewer racks
 * than copies: InvalidArgument. Without: what the variable RUM_COPIES says, else as the cluster is configured (rum
 * cluster init --copies 2 --across-racks).
 */
void *rum_alloc_segment(size_t size, const HASH_TYPE *key, const Location *location, unsigned flags);

/*
 * The same with a copy of all of it on each of count silos, 1 to 5, those at the locations; the first is read. Not in
 * the original. Flags 0 or RUM_SPARSE. The copies stay where they are: one whose silo ends is made again when that silo
 * is back, nowhere else. A place that is no silo of the cluster: UnknownSilo; one silo twice: InvalidArgument.
 */
void *rum_alloc_segment_on(size_t size, const HASH_TYPE *key, const Location *locations, unsigned count,
                           unsigned flags);

/*
 * Makes a copy-on-write clone of a segment and maps it for writing; key NULL for an anonymous clone. source is the
 * start of a segment that is open for writing (else ReadOnly), not memory from rum_alloc (BadPointer). The clone has
 * every store made before the call; those that other threads make meanwhile may be included. The silos share the pages
 * until either segment is written, and either may be freed first. The clone has the source's size, copies and silos,
 * and needs as much capacity and quota (OutOfMemory). Its key exists only once it is complete. The call waits for
 * shards that are being re-replicated.
 * A published version can be cloned although it is open read-only.
 */
void *rum_clone(const void *source, const HASH_TYPE *key);

/*
 * Frees a named segment by its key; SegmentBusy while others have it open, for reading too. The pointer is where it is
 * mapped; the location is not needed to find it. A published name is deleted at once, and its readers keep it.
 */
int rum_free_hash(void *pointer, HASH_TYPE key);
int rum_free_location_hash(Location location, HASH_TYPE key);

/*
 * The key of a name of any length. Calls that take one of the last 1,024 keys made here pass its name to the cluster,
 * if that is UTF-8 of at most RUM_NAME_MAX bytes.
 */
HASH_TYPE rum_key(const char *name);

/* Maps a named segment: for writing if nobody writes it, else read-only. The location is not needed to find it. */
void *rum_get(HASH_TYPE key, Location location);

/*
 * Creates a named segment of zeros, which outlives the program, and maps it for writing; AlreadyExists if there is one.
 * name: 1 to RUM_NAME_MAX bytes of UTF-8 (else InvalidArgument); as in rum_open, 32 hex digits are a key. flags: as in
 * rum_alloc_segment.
 */
void *rum_create(const char *name, size_t size, unsigned flags);

/*
 * Maps a named segment. name: 32 hex digits are a key, anything else is a name. *size (may be NULL) becomes its size in
 * bytes. A segment that this process has open read-only keeps its address, and is refreshed as by rum_refresh if it
 * may have changed.
 */
void *rum_open(const char *name, int mode, size_t *size);

/*
 * Afterwards every thread reads at least what the segment's writer had flushed before the call, and *size (may be NULL)
 * is the segment's current size. pointer is the start of a segment, and stays valid. Fails with SegmentBusy if a page
 * stays pinned for 5 s, and with InvalidArgument if the segment has outgrown the addresses that were reserved for it
 * (close it and open it again). A segment that this process writes is flushed, and its unpinned pages are dropped.
 */
int rum_refresh(const void *pointer, size_t *size);

/* What a name refers to. All zeros: it has no segment. */
typedef struct rum_segment_state {
    uint64_t version; /* differs for each segment that the name has referred to */
    uint64_t size;    /* in bytes */
    int lost;         /* 1 while some of its pages are lost */
} rum_segment_state;

/*
 * Waits until a name (as in rum_open) is in another state than *state, stores that there and returns 0: its segment was
 * created, replaced, resized or deleted, or has lost or recovered pages. Stores to it are no change. Begin with a state
 * of zeros. Returns Timeout after wait_seconds (0: it only checks; negative: no limit), Unavailable when no silo has
 * answered for 10 s, and Incompatible if a silo is older than RUM 0.4. At most 256 threads can wait at a time.
 */
int rum_watch(const char *name, rum_segment_state *state, double wait_seconds);

/*
 * Publishing (docs/using/publishing.md): a writer builds a draft that no other program sees, and makes it the name's
 * version in one step. A published version never changes, and refuses RUM_WRITE with ReadOnly. A reader keeps the
 * version that it opened until rum_close, even if the name is published again or deleted. These calls fail with
 * Incompatible while a silo is older than RUM 0.4.
 *
 * rum_draft maps a draft of zeros, with a name and flags as in rum_create. rum_draft_clone maps a copy-on-write clone
 * of the name's segment, and sets *size (may be NULL). Both fail with SegmentBusy while the name has a writer.
 * rum_realloc resizes a draft. rum_free, rum_close and the end of the process discard it.
 */
void *rum_draft(const char *name, size_t size, unsigned flags);
void *rum_draft_clone(const char *name, size_t *size);

/*
 * Flushes, unmaps and publishes a draft, and sets *version (may be NULL). No thread may use the draft any more, and it
 * is discarded if the call fails. SegmentBusy: the name has a writer. SegmentChanged: it was created, replaced, opened
 * for writing or deleted after the draft was begun. The call waits for absent silos (RUM_FAULT_TIMEOUT).
 */
int rum_publish(void *draft, uint64_t *version);

/*
 * Waits until the name has a published version other than *version (begin with 0), maps it read-only, and sets *version
 * and *size (may be NULL). It skips versions that are already superseded or have lost pages. Close each result with
 * rum_close. wait_seconds and errors are as in rum_watch.
 */
void *rum_open_next(const char *name, uint64_t *version, size_t *size, double wait_seconds);

typedef struct rum_name_info {
    uint64_t version;            /* as in rum_segment_state */
    uint64_t size;               /* in bytes */
    int published;               /* 1 for a published version, 0 for an ordinary segment */
    char name[RUM_NAME_MAX + 1]; /* the key's hex digits if no name is stored */
    char kind[16];               /* "segment", "dictionary", "file store", "disk" or "map" */
    HASH_TYPE key;
} rum_name_info;

/*
 * Calls each with the names of this program's tenant that begin with prefix (NULL: all), in the order of their bytes,
 * until it returns something other than 0. A program without a tenant gets the names that have none.
 */
int rum_list_names(const char *prefix, int (*each)(void *state, const rum_name_info *info), void *state);

/*
 * rum_grant lets another tenant read a segment or directory of this program's tenant, and all later versions of that
 * name (docs/using/sharing.md). The reader opens it as "rum://OWNER/NAME". After rum_revoke its opens fail with
 * Forbidden, and what it has mapped is unmapped. Both fail with Incompatible while a silo is older than RUM 0.5.
 */
int rum_grant(const char *name, const char *tenant);
int rum_revoke(const char *name, const char *tenant);

/* Writes a mapped segment back and unmaps it; one that was opened more than once, at its last close. A named segment
 * stays in the silos. After Timeout (with RUM_FAULT_TIMEOUT) it is mapped still. */
int rum_close(void *pointer);

/* Starts fetching a range; doesn't wait. A hint. */
int rum_prefetch(const void *pointer, size_t length);

/* Fetches a range and keeps it local until rum_unpin with the same range. Pins nest. */
int rum_pin(const void *pointer, size_t length);
int rum_unpin(const void *pointer, size_t length);

/*
 * Makes a range zeros: whole pages are dropped here and at the silos and travel nowhere. madvise(MADV_DONTNEED) does
 * the same. ReadOnly where the segment is open read-only.
 */
int rum_discard(void *pointer, size_t length);

/*
 * Returns 0 when every store made before is acknowledged by the silos, else why they can't be. (NULL, 0): everything.
 */
int rum_flush(const void *pointer, size_t length);

/* Flushes everything and empties the local cache. */
int rum_flush_cache(void);

/*
 * Files on remote memory, for programs that do their own caching: what is read and written goes straight between the
 * silos and a buffer of the program, without page faults and without the local cache. docs/using/files.md says when to
 * use which. A directory has up to 1,048,568 files; one session at a time may write it.
 */
typedef struct rum_dir rum_dir;
typedef struct rum_file rum_file;

/*
 * Opens a directory; mode RUM_WRITE creates it where there is none. flags: 0, or RUM_COPIES(n), which a writer gives
 * to an existing directory too.
 * While another session writes it: SegmentBusy, after wait_seconds of waiting for it. Names of directories and files
 * have 1 to 255 bytes of UTF-8.
 */
rum_dir *rum_dir_open(const char *name, int mode, unsigned flags, double wait_seconds);
int rum_dir_close(rum_dir *dir);

/* Deletes a directory with all its files; SegmentBusy while anybody has it open. */
int rum_dir_delete(const char *name);

/*
 * Calls each with every file whose name begins with prefix (NULL: all), in the order of their bytes, until it returns
 * something else than 0.
 */
int rum_dir_list(rum_dir *dir, const char *prefix, int (*each)(void *state, const char *name, uint64_t length),
                 void *state);

/* Opens a file; create 1: makes it where there is none, else that is NotFound. */
rum_file *rum_file_open(rum_dir *dir, const char *name, int create);
int rum_file_close(rum_file *file);

/* Deletes a file, also while it is open: what is asked of it then fails with NotFound. */
int rum_file_delete(rum_dir *dir, const char *name);

/*
 * Read and write any range. They return the bytes, fewer only where a file ends, or less than 0: an error code with the
 * sign turned. What was written is on the silos, all copies of it. Whole pages of 4,096 bytes at their multiples are
 * fastest. Of writes that overlap in time either may win, page by page; bytes beside them are never touched.
 */
int64_t rum_file_read(rum_file *file, uint64_t offset, void *to, size_t length);
int64_t rum_file_write(rum_file *file, uint64_t offset, const void *from, size_t length);

/*
 * The same without waiting. done is called once, before the call returns or later by any thread, also one that begins
 * another operation, outside of all locks of RUM's; rum_last_error says there what an error means. The buffer is RUM's
 * until then, and must be local memory.
 */
typedef void rum_file_done(void *state, int64_t bytes, int error);
void rum_file_read_async(rum_file *file, uint64_t offset, void *to, size_t length, rum_file_done *done, void *state);
void rum_file_write_async(rum_file *file, uint64_t offset, const void *from, size_t length, rum_file_done *done,
                          void *state);

/* Bytes; less than 0: an error code with the sign turned. */
int64_t rum_file_length(rum_file *file);

/*
 * Puts the length on the silos, too, exactly. After the end of a program that didn't, a file is as long as its last
 * byte that isn't zero, but no shorter than it was flushed.
 */
int rum_file_flush(rum_file *file);

/* Makes a file longer, by zeros, or shorter. */
int rum_file_set_length(rum_file *file, uint64_t length);

/* Makes a range zeros; whole pages of it take no room at the silos any more. */
int rum_file_discard(rum_file *file, uint64_t offset, uint64_t length);

/* Prints counters to stdout. */
void rum_stats(void);

/*
 * Writes the counters as JSON with a zero byte; returns the bytes that the whole text has without it, as snprintf does.
 */
size_t rum_stats_json(char *buffer, size_t length);

/*
 * What went wrong last in this thread, in words ("" for nothing) and as a code (0 for nothing). Valid until the
 * thread's next failing call.
 */
const char *rum_last_error(void);
int rum_last_error_code(void);

/* The name of a code, such as "OutOfMemory"; docs/reference/errors.md lists them. Never NULL. */
const char *rum_error_name(int code);

#ifdef __cplusplus
}

inline void *rum_alloc(size_t size, Location location) { return rum_alloc_location(size, location); }
inline void *rum_alloc(size_t size, HASH_TYPE key) { return rum_alloc_hash(size, key); }
inline void *rum_alloc(size_t size, HASH_TYPE key, Location location)
{
    return rum_alloc_hash_location(size, key, location);
}
inline int rum_free(void *pointer, HASH_TYPE key) { return rum_free_hash(pointer, key); }
inline int rum_free(Location location, HASH_TYPE key) { return rum_free_location_hash(location, key); }
#endif

#endif
