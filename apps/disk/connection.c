#include "connection.h"

#include <endian.h>
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "allocation.h"
#include "reply.h"
#include "system.h"

enum { REQUESTS_MAX = 128, INPUT_BYTES = 32 << 10 };

struct request {
    struct connection *connection;
    struct reply_header reply;
    struct structured_header structured;
    struct request_header header; /* in host order */
    uint32_t place;       /* of its buffer in the arena */
    uint32_t reply_bytes; /* the payload of a successful reply */
    atomic_bool done;     /* publishes reply.error and the buffer */
};

/* The requests first to next - 1 are in flight. Their buffers follow each other in the arena, which is a ring. */
struct connection {
    struct device *device;
    int socket, wake;
    struct extensions agreed;
    bool receiving, sending;
    atomic_bool sleeping;
    uint64_t first, next;
    char *arena;
    uint32_t payload_max, arena_end, arena_used;
    size_t input_start, input_end;
    uint32_t reserved[REQUESTS_MAX];
    struct request requests[REQUESTS_MAX];
    char input[INPUT_BYTES];
};

struct connection *connection_create(struct device *device, uint32_t payload_max)
{
    struct connection *it = calloc(1, sizeof *it);
    if (it == NULL) return NULL;
    it->device = device;
    it->payload_max = payload_max;
    it->arena = aligned_alloc(PAGE_BYTES, payload_max);
    it->wake = it->arena == NULL ? -1 : eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (it->wake >= 0) return it;
    free(it->arena);
    free(it);
    return NULL;
}

static void finish(struct request *request, uint32_t error)
{
    struct connection *it = request->connection;
    request->reply.error = htobe32(error);
    /* Pairs with await: either that sees done, or this sees sleeping. */
    request->done = true;
    if (it->sleeping && atomic_exchange(&it->sleeping, false)) eventfd_write(it->wake, 1);
}

static void completed(void *state, int64_t bytes, int error)
{
    (void)bytes;
    struct request *request = state;
    finish(request, device_outcome(request->connection->device, error));
}

static void written(void *state, int64_t bytes, int error)
{
    const struct request *request = state;
    allocation_end_write(request->header.offset, request->header.length);
    completed(state, bytes, error);
}

/* Takes the next request with a buffer; NULL: earlier requests must complete first. */
static struct request *reserve(struct connection *it, uint32_t bytes)
{
    bytes = (bytes + PAGE_BYTES - 1) & -(uint32_t)PAGE_BYTES;
    if (it->first == it->next) it->arena_end = 0;
    uint32_t place = it->arena_end, skipped = 0;
    if (it->first != it->next) {
        if (it->next - it->first == REQUESTS_MAX || place > WINDOW_BYTES) return NULL;
        if (place + bytes > WINDOW_BYTES) {
            skipped = WINDOW_BYTES - place;
            place = 0;
        }
        if (it->arena_used + skipped + bytes > WINDOW_BYTES) return NULL;
    }
    size_t index = it->next++ % REQUESTS_MAX;
    it->reserved[index] = skipped + bytes;
    it->arena_used += skipped + bytes;
    it->arena_end = place + bytes;
    struct request *request = &it->requests[index];
    request->connection = it;
    request->place = place;
    request->done = false;
    return request;
}

static uint32_t check(const struct connection *it, const struct request_header *header)
{
    const struct device *device = it->device;
    int command = header->command;
    bool writes = command == COMMAND_WRITE || command == COMMAND_WRITE_ZEROES;
    bool maps = command == COMMAND_BLOCK_STATUS && it->agreed.block_status && header->length > 0;
    int own_flag = maps ? COMMAND_FLAG_REQ_ONE : command == COMMAND_WRITE_ZEROES ? COMMAND_FLAG_NO_HOLE : 0;
    if (header->flags & ~(COMMAND_FLAG_FUA | own_flag)) return ERROR_INVALID;
    if (command != COMMAND_FLUSH) {
        if (!writes && !maps && command != COMMAND_READ && command != COMMAND_TRIM) return ERROR_INVALID;
        if (header->offset > device->bytes || header->length > device->bytes - header->offset)
            return writes ? ERROR_NO_SPACE : ERROR_INVALID;
        if (command <= COMMAND_WRITE && header->length > it->payload_max) return ERROR_INVALID;
        if (device->cipher && (header->offset | header->length) % CIPHER_UNIT != 0) return ERROR_INVALID;
    }
    return device->failed ? ERROR_IO : 0;
}

/* to NULL: drops the payload. */
static bool receive_payload(struct connection *it, char *to, size_t length)
{
    size_t buffered = it->input_end - it->input_start;
    if (buffered > length) buffered = length;
    if (to != NULL) memcpy(to, it->input + it->input_start, buffered);
    it->input_start += buffered;
    return to ? receive_all(it->socket, to + buffered, length - buffered)
              : receive_and_drop(it->socket, length - buffered);
}

static void execute(struct connection *it, struct request *request, const struct request_header *header)
{
    struct device *device = it->device;
    char *buffer = it->arena + request->place;
    int error;
    switch (header->command) {
    case COMMAND_READ:
        rum_file_read_async(device->volume, header->offset, buffer, header->length, completed, request);
        break;
    case COMMAND_WRITE:
        if (device->cipher && !cipher_encrypt(device->cipher, header->offset, buffer, header->length))
            finish(request, ERROR_IO);
        else if ((error = allocation_begin_write(device->volume, header->offset, header->length)) != 0)
            written(request, 0, error);
        else
            rum_file_write_async(device->volume, header->offset, buffer, header->length, written, request);
        break;
    case COMMAND_BLOCK_STATUS:
        request->reply_bytes = reply_block_status(header, buffer);
        finish(request, 0);
        break;
    case COMMAND_FLUSH:
        /* Completed writes are already stored. The read fails if a recovery has ended the session since. */
        rum_file_read_async(device->volume, 0, buffer, 1, completed, request);
        break;
    default:
        if (header->flags & COMMAND_FLAG_NO_HOLE)
            completed(request, 0, allocation_preallocate(device->volume, header->offset, header->length));
        else
            completed(request, 0, allocation_discard(device->volume, header->offset, header->length));
    }
}

/* Starts the request at the front of the input. False: there is no room for it yet, or no more are accepted. */
static bool start_request(struct connection *it)
{
    struct request_header header;
    memcpy(&header, it->input + it->input_start, sizeof header);
    header.flags = be16toh(header.flags);
    header.command = be16toh(header.command);
    header.offset = be64toh(header.offset);
    header.length = be32toh(header.length);
    bool framed = be32toh(header.magic) == MAGIC_REQUEST;
    if (!framed) say("closing a connection whose client sent a request without NBD's magic number");
    if (!framed || header.command == COMMAND_DISCONNECT) return it->receiving = false;

    uint32_t error = check(it, &header);
    uint32_t bytes = header.command <= COMMAND_WRITE ? header.length : header.command == COMMAND_FLUSH;
    if (header.command == COMMAND_BLOCK_STATUS) bytes = BLOCK_STATUS_BYTES_MAX;
    struct request *request = reserve(it, error ? 0 : bytes);
    if (request == NULL) return false;
    it->input_start += sizeof header;
    request->reply = (struct reply_header){htobe32(MAGIC_REPLY), 0, header.cookie};
    request->header = header;
    request->reply_bytes = header.command == COMMAND_READ ? header.length : 0;
    if (header.command == COMMAND_WRITE &&
        !receive_payload(it, error ? NULL : it->arena + request->place, header.length)) {
        it->receiving = false;
        error = ERROR_IO;
    }
    if (error)
        finish(request, error);
    else
        execute(it, request, &header);
    return true;
}

static bool has_header(const struct connection *it)
{
    return it->input_end - it->input_start >= sizeof(struct request_header);
}

static void receive(struct connection *it, int flags)
{
    it->input_end -= it->input_start;
    memmove(it->input, it->input + it->input_start, it->input_end);
    it->input_start = 0;
    ssize_t got = recv(it->socket, it->input + it->input_end, sizeof it->input - it->input_end, flags);
    if (got > 0)
        it->input_end += (size_t)got;
    else if (got == 0 || (errno != EAGAIN && errno != EINTR))
        it->receiving = false;
}

static struct iovec reply_header_of(struct request *request)
{
    int command = request->header.command;
    if (!request->connection->agreed.structured_replies || (command != COMMAND_READ && command != COMMAND_BLOCK_STATUS))
        return (struct iovec){&request->reply, sizeof request->reply};
    uint32_t error = be32toh(request->reply.error);
    size_t bytes = reply_structured(&request->header, error, request->reply_bytes, &request->structured);
    return (struct iovec){&request->structured, bytes};
}

/* False: the oldest request has not completed. */
static bool send_replies(struct connection *it)
{
    struct iovec parts[2 * REQUESTS_MAX];
    size_t count = 0;
    for (; it->first != it->next && it->requests[it->first % REQUESTS_MAX].done; it->first++) {
        struct request *request = &it->requests[it->first % REQUESTS_MAX];
        it->arena_used -= it->reserved[it->first % REQUESTS_MAX];
        parts[count++] = reply_header_of(request);
        if (request->reply.error != 0 || request->reply_bytes == 0) continue;
        char *buffer = it->arena + request->place;
        const struct cipher *cipher = it->device->cipher;
        if (cipher && !cipher_decrypt(cipher, request->header.offset, buffer, request->reply_bytes))
            request->reply.error = htobe32(ERROR_IO);
        else
            parts[count++] = (struct iovec){buffer, request->reply_bytes};
    }
    if (it->sending && !send_parts(it->socket, parts, count)) it->sending = it->receiving = false;
    return count > 0;
}

/* Waits for the oldest request, or for input if that is of use. */
static void await(struct connection *it)
{
    bool wants_input = it->receiving && !has_header(it);
    if (it->first == it->next) {
        if (wants_input) receive(it, 0);
        return;
    }
    struct pollfd waits[] = {{it->wake, POLLIN, 0}, {wants_input ? it->socket : -1, POLLIN, 0}};
    it->sleeping = true;
    if (!it->requests[it->first % REQUESTS_MAX].done) poll(waits, 2, -1);
    it->sleeping = false;
    eventfd_t count;
    if (waits[0].revents) eventfd_read(it->wake, &count);
    if (waits[1].revents) receive(it, MSG_DONTWAIT);
}

void connection_serve(struct connection *it, int socket, struct extensions agreed)
{
    it->agreed = agreed;
    it->socket = socket;
    it->receiving = it->sending = true;
    it->input_start = it->input_end = 0;
    while (it->receiving || it->first != it->next) {
        while (it->receiving && has_header(it) && start_request(it)) continue;
        if (!send_replies(it)) await(it);
    }
    /* Only an unusually large request touches this part. */
    madvise(it->arena + WINDOW_BYTES, it->payload_max - WINDOW_BYTES, MADV_DONTNEED);
}
