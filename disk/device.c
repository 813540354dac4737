/*
 * A disk is a named segment: the data, followed by one page with a label that holds the last writer's token. The
 * council issues a new token for each writer and for each recovery from a snapshot, and a restore creates a new
 * segment. A label that names the token before ours therefore proves that the data is as the last server left it.
 * The label of a failed disk is left as it is, so the disk fails again after a restart, on any machine.
 */
#include "device.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "../Rum.Pager/Native/volume.h"
#include "protocol.h"
#include "system.h"

/* docs/ERRORS.md */
enum { OUT_OF_MEMORY = 6, NOT_FOUND = 7, SEGMENT_BUSY = 9, SESSION_EXPIRED = 10, SHARD_LOST = 11, FENCED = 19 };

/* The wait outlasts the default lease of a server whose machine has crashed. */
enum { WRITER_WAIT_MS = 15000, EXTENT_BYTES = 64 << 20, REPORT_EVERY_S = 10 };

static const char Magic[8] = {'R', 'U', 'M', 'D', 'I', 'S', 'K', '1'};

struct label {
    char magic[8];
    uint64_t cluster, segment, token;
};

enum condition { INTACT, ROLLED_BACK, LOST };

static void open_volume(struct device *device, uint64_t bytes, unsigned flags, struct rum_volume_facts *facts)
{
    const char *name = device->name;
    if (rum_init(NULL) != 0) fail("%s", rum_last_error());
    device->volume = rum_client_volume_open(name ? name : "", bytes, flags, WRITER_WAIT_MS, facts);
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

static void write_label(struct device *device, const struct rum_volume_facts *facts)
{
    struct label label = {.cluster = facts->cluster, .segment = facts->segment, .token = facts->token};
    memcpy(label.magic, Magic, sizeof Magic);
    if (rum_file_write(device->volume, device->bytes, &label, sizeof label) < 0)
        fail("cannot write the label of the disk '%s': %s", device->name, rum_last_error());
}

static enum condition open_and_examine(struct device *device, uint64_t bytes, unsigned flags,
                                       struct rum_volume_facts *facts)
{
    open_volume(device, bytes == 0 ? 0 : bytes + PAGE_BYTES, flags, facts);
    device->bytes = facts->bytes - PAGE_BYTES;
    if (facts->previous_token == 0) return INTACT;
    struct label label = {0};
    bool sized = facts->bytes > PAGE_BYTES && facts->bytes % PAGE_BYTES == 0;
    if (sized && !read_stored(device, device->bytes, &label, sizeof label)) return LOST;
    if (memcmp(label.magic, Magic, sizeof Magic) != 0)
        fail("the segment '%s' is not a disk; choose another name, or delete it with: rum segment delete %s",
             device->name, device->name);
    /* Pages are lost by the extent. */
    char byte;
    for (uint64_t offset = 0; offset < device->bytes; offset += EXTENT_BYTES)
        if (!read_stored(device, offset, &byte, 1)) return LOST;
    bool same = label.cluster == facts->cluster && label.segment == facts->segment;
    return same && label.token == facts->previous_token ? INTACT : ROLLED_BACK;
}

void device_open_disk(struct device *device, const char *name, uint64_t bytes, unsigned flags)
{
    struct rum_volume_facts facts;
    device->name = name;
    enum condition condition = open_and_examine(device, bytes, flags, &facts);
    /* Before any refusal: this open has used up a token. */
    if (condition == INTACT) write_label(device, &facts);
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
    struct device device = {.name = name};
    enum condition condition = open_and_examine(&device, 0, RUM_SPARSE, &facts);
    if (condition == LOST)
        fail("the disk '%s' still has lost pages; run 'rum snapshot recover %s' first, or 'rum segment delete %s'",
             name, name, name);
    write_label(&device, &facts);
    return condition != INTACT;
}

void device_open_swap(struct device *device, uint64_t bytes, unsigned flags)
{
    static struct cipher cipher;
    uint8_t key[CIPHER_KEY_BYTES];
    if (getrandom(key, sizeof key, 0) != sizeof key) fail("cannot generate an encryption key: %s", strerror(errno));
    if (!cipher_init(&cipher, key)) fail("libcrypto does not offer XTS-AES-128, which encrypts swap; check openssl.cnf");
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
