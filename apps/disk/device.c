/*
 * A disk is a named segment: the data, followed by one page with a label that holds the last writer's token. The
 * council issues a new token for each writer, and a restore creates a new segment. If the label names the writer before
 * us, the data is therefore as that server left it, unless a recovery has lost its last writes. It has not if writes
 * were paused since the snapshot, or if the snapshot holds the mark that the server stores when it stops.
 * A failed disk keeps the token in its label, so it fails again after a restart, on any machine.
 */
#include "device.h"

#include <errno.h>
#include <inttypes.h>
#include <semaphore.h>
#include <stddef.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "../../Rum.Client/Pager/Native/volume.h"
#include "allocation.h"
#include "protocol.h"
#include "system.h"

/* docs/reference/errors.md */
enum { OUT_OF_MEMORY = 6, NOT_FOUND = 7, SEGMENT_BUSY = 9, SESSION_EXPIRED = 10, SHARD_LOST = 11, FENCED = 19 };

/* The wait outlasts the default lease of a server whose machine has crashed. */
enum { WRITER_WAIT_MS = 15000, EXTENT_BYTES = 64 << 20, REPORT_EVERY_S = 10, STOP_WAIT_S = 5 };

static const char Magic[8] = {'R', 'U', 'M', 'D', 'I', 'S', 'K', '1'};

enum condition { INTACT, ROLLED_BACK, LOST };

static void open_volume(struct device *device, uint64_t bytes, unsigned flags, struct rum_volume_facts *facts)
{
    const char *name = device->name;
    if (rum_init(NULL) != 0) fail("%s", rum_last_error());
    device->volume =
        rum_client_volume_open(name ? name : "", bytes, flags, WRITER_WAIT_MS, allocation_is_preallocated, facts);
    if (device->volume != NULL) return;
    int error = rum_last_error_code();
    if (name == NULL) fail("cannot allocate the swap space: %s", rum_last_error());
    if (error == NOT_FOUND)
        fail("there is no disk '%s'; create it with: rum disk serve %s --size SIZE", name, name);
    if (error == SEGMENT_BUSY)
        fail("the disk '%s' is in use; stop its server, or retry when the lease of a killed one has expired: %s",
             name, rum_last_error());
    fail("cannot open the disk '%s': %s", name, rum_last_error());
}

/* False: the page is lost. */
static bool read_stored(struct device *device, uint64_t offset, void *to, size_t length)
{
    int64_t result = rum_file_read(device->volume, offset, to, length);
    if (result < 0 && result != -SHARD_LOST) fail("cannot read the disk '%s': %s", device->name, rum_last_error());
    return result >= 0;
}

static void write_label(struct device *device, const struct label *label)
{
    if (rum_file_write(device->volume, device->bytes, label, sizeof *label) < 0)
        fail("cannot write the label of the disk '%s': %s", device->name, rum_last_error());
}

/* Makes the present contents valid. */
static void claim(struct label *label, const struct rum_volume_facts *facts)
{
    memcpy(label->magic, Magic, sizeof Magic);
    label->cluster = facts->cluster;
    label->segment = facts->segment;
    label->extended_for = facts->cluster ^ facts->segment;
    label->token = label->map_token = facts->token;
    label->stopped_token = 0;
}

/* Judges a stored label, and makes its map valid for this writer. */
static enum condition examine(struct label *label, const struct rum_volume_facts *facts)
{
    bool same = label->cluster == facts->cluster && label->segment == facts->segment;
    bool extended = same && label->extended_for == (facts->cluster ^ facts->segment);
    if (!extended || label->map_token != facts->previous_token) memset(label->map.written, 0xff, BITMAP_BYTES);
    label->map_token = facts->token;
    bool complete = !facts->may_have_lost_writes || (extended && label->stopped_token == label->token);
    return same && label->token == facts->previous_token && complete ? INTACT : ROLLED_BACK;
}

static enum condition open_and_examine(struct device *device, uint64_t bytes, unsigned flags,
                                       struct rum_volume_facts *facts, struct label *label)
{
    open_volume(device, bytes == 0 ? 0 : bytes + PAGE_BYTES, flags, facts);
    device->bytes = facts->bytes - PAGE_BYTES;
    device->token = facts->token;
    memset(label, 0, sizeof *label);
    if (facts->previous_token == 0) return INTACT;
    bool sized = facts->bytes > PAGE_BYTES && facts->bytes % PAGE_BYTES == 0;
    if (sized && !read_stored(device, device->bytes, label, sizeof *label)) return LOST;
    if (memcmp(label->magic, Magic, sizeof Magic) != 0)
        fail("the segment '%s' is not a disk; choose another name, or delete it with: rum segment delete %s",
             device->name, device->name);
    /* Pages are lost by the extent. */
    char byte;
    for (uint64_t offset = 0; offset < device->bytes; offset += EXTENT_BYTES)
        if (!read_stored(device, offset, &byte, 1)) return LOST;
    return examine(label, facts);
}

void device_open_disk(struct device *device, const char *name, uint64_t bytes, unsigned flags)
{
    struct rum_volume_facts facts;
    struct label label;
    device->name = name;
    enum condition condition = open_and_examine(device, bytes, flags, &facts, &label);
    /* Before any refusal: this open has used up a token. */
    if (condition == INTACT) claim(&label, &facts);
    if (condition != LOST) write_label(device, &label);
    allocation_open(device->bytes, &label.map);
    if (bytes != 0 && bytes != device->bytes)
        fail("the disk '%s' has %" PRIu64 " bytes, not %" PRIu64 "; omit --size, or choose another name", name,
             device->bytes, bytes);
    device->failed = condition != INTACT;
    if (condition == ROLLED_BACK)
        say("the disk '%s' may have gone back to a snapshot, so it returns I/O errors. To use its present contents, "
            "disconnect its clients, stop this server, and run: rum disk accept %s",
            name, name);
    if (condition == LOST)
        say("the disk '%s' has lost pages, so it returns I/O errors. Stop this server, and run 'rum snapshot recover "
            "%s' and 'rum disk accept %s', or 'rum segment delete %s'",
            name, name, name, name);
}

bool device_accept(const char *name)
{
    struct rum_volume_facts facts;
    struct label label;
    struct device device = {.name = name};
    enum condition condition = open_and_examine(&device, 0, RUM_SPARSE, &facts, &label);
    if (condition == LOST)
        fail("the disk '%s' still has lost pages; run 'rum snapshot recover %s' first, or 'rum segment delete %s'",
             name, name, name);
    claim(&label, &facts);
    label.stopped_token = facts.token;
    write_label(&device, &label);
    return condition != INTACT;
}

static void wake(void *semaphore, int64_t bytes, int error)
{
    (void)bytes;
    (void)error;
    sem_post(semaphore);
}

void device_stop(struct device *device)
{
    static sem_t stored;
    if (atomic_exchange(&device->failed, true)) return;
    sem_init(&stored, 0, 0);
    rum_file_write_async(device->volume, device->bytes + offsetof(struct label, stopped_token), &device->token,
                         sizeof device->token, wake, &stored);
    struct timespec end;
    clock_gettime(CLOCK_MONOTONIC, &end);
    end.tv_sec += STOP_WAIT_S;
    if (sem_clockwait(&stored, CLOCK_MONOTONIC, &end) != 0)
        say("the silos accept no writes, so this stop is not recorded; the next server reports whether that matters");
}

void device_open_swap(struct device *device, uint64_t bytes, unsigned flags)
{
    static struct cipher cipher;
    uint8_t key[CIPHER_KEY_BYTES];
    if (getrandom(key, sizeof key, 0) != sizeof key) fail("cannot generate an encryption key: %s", strerror(errno));
    if (!cipher_init(&cipher, key))
        fail("libcrypto does not offer XTS-AES-128, which encrypts swap; check openssl.cnf");
    explicit_bzero(key, sizeof key);
    struct rum_volume_facts facts;
    open_volume(device, bytes, flags, &facts);
    device->bytes = bytes;
    device->cipher = &cipher;
}

uint32_t device_outcome(struct device *device, int error)
{
    if (error == SHARD_LOST || error == SESSION_EXPIRED || error == FENCED || error == NOT_FOUND) {
        if (atomic_exchange(&device->failed, true)) return ERROR_IO;
        say("%s All requests now get I/O errors. %s", rum_last_error(),
            device->name ? "Disconnect the clients and restart this server, which names the next step."
                         : "Run 'rum swap off', and restart the programs that were swapped out.");
    } else if (error != 0) {
        long long now = time(NULL), last = device->reported_s;
        if (now - last >= REPORT_EVERY_S && atomic_compare_exchange_strong(&device->reported_s, &last, now))
            say("a request failed: %s", rum_last_error());
        return error == OUT_OF_MEMORY ? ERROR_NO_SPACE : ERROR_IO;
    }
    return device->failed ? ERROR_IO : 0;
}
