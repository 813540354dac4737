#include "handshake.h"

#include <endian.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "protocol.h"
#include "system.h"

/* Strings have at most 4,096 bytes. The other limits keep a client that never finishes from holding a connection. */
enum { OPTION_BYTES_MAX = 8192, OPTIONS_MAX = 64, TIMEOUT_S = 30 };

/* A completed write is on every replica, so all connections see it, and FUA needs no further work. */
enum {
    EXPORT_FLAGS = EXPORT_HAS_FLAGS | EXPORT_FLUSH | EXPORT_FUA | EXPORT_TRIM | EXPORT_WRITE_ZEROES | EXPORT_MULTI_CONN
};

enum step { NEXT_OPTION, TRANSMIT, CLOSE };

struct negotiation {
    int socket;
    const struct device *device;
    uint32_t client_flags, option, length;
    struct extensions agreed;
    char data[OPTION_BYTES_MAX];
};

static enum step reply(const struct negotiation *it, uint32_t type, const void *data, size_t length)
{
    struct option_reply header = {htobe64(MAGIC_OPTION_REPLY), htobe32(it->option), htobe32(type), htobe32(length)};
    struct iovec parts[] = {{&header, sizeof header}, {(void *)data, length}};
    return send_parts(it->socket, parts, 2) ? NEXT_OPTION : CLOSE;
}

static enum step refuse(const struct negotiation *it, uint32_t type, const char *why)
{
    return reply(it, type, why, strlen(why));
}

static enum step refuse_export(const struct negotiation *it)
{
    char why[320];
    snprintf(why, sizeof why, "this server has only the export '%s'", it->device->name);
    return refuse(it, REPLY_UNKNOWN, why);
}

static bool is_export(const struct negotiation *it, const char *name, size_t length)
{
    return length == 0 || (length == strlen(it->device->name) && memcmp(name, it->device->name, length) == 0);
}

static enum step export_name(const struct negotiation *it)
{
    /* This option has no error reply. */
    if (!is_export(it, it->data, it->length)) {
        say("a client asked for an unknown export; this server has only '%s'", it->device->name);
        return CLOSE;
    }
    struct __attribute__((packed)) {
        uint64_t bytes;
        uint16_t flags;
        char zeros[124];
    } export = {htobe64(it->device->bytes), htobe16(EXPORT_FLAGS), {0}};
    struct iovec part = {&export, sizeof export - (it->client_flags & HANDSHAKE_NO_ZEROES ? sizeof export.zeros : 0)};
    return send_parts(it->socket, &part, 1) ? TRANSMIT : CLOSE;
}

static enum step list(const struct negotiation *it)
{
    if (it->length != 0) return refuse(it, REPLY_INVALID, "NBD_OPT_LIST takes no data");
    struct {
        uint32_t length;
        char name[256];
    } entry;
    size_t length = strnlen(it->device->name, sizeof entry.name);
    entry.length = htobe32(length);
    memcpy(entry.name, it->device->name, length);
    if (reply(it, REPLY_SERVER, &entry, sizeof entry.length + length) == CLOSE) return CLOSE;
    return reply(it, REPLY_ACK, NULL, 0);
}

/* The data: the name's length (4 bytes), the name, the number of requests (2 bytes), and 2 bytes for each. */
static bool parse_info(const struct negotiation *it, uint32_t *name_length)
{
    uint16_t requests;
    if (it->length < 6) return false;
    memcpy(name_length, it->data, 4);
    *name_length = be32toh(*name_length);
    if (*name_length > it->length - 6) return false;
    memcpy(&requests, it->data + 4 + *name_length, 2);
    return it->length == 6 + *name_length + 2 * be16toh(requests);
}

static enum step info(const struct negotiation *it)
{
    uint32_t name_length;
    if (!parse_info(it, &name_length)) return refuse(it, REPLY_INVALID, "the option's lengths do not add up");
    if (!is_export(it, it->data + 4, name_length)) return refuse_export(it);
    struct __attribute__((packed)) {
        uint16_t type;
        uint64_t bytes;
        uint16_t flags;
    } export = {htobe16(INFO_EXPORT), htobe64(it->device->bytes), htobe16(EXPORT_FLAGS)};
    /* These are the protocol's defaults, so a client that did not ask for them may ignore them. */
    struct __attribute__((packed)) {
        uint16_t type;
        uint32_t minimum, preferred, maximum;
    } sizes = {htobe16(INFO_BLOCK_SIZE), htobe32(1), htobe32(PAGE_BYTES), htobe32(PAYLOAD_MAX)};
    if (reply(it, REPLY_INFO, &export, sizeof export) == CLOSE ||
        reply(it, REPLY_INFO, &sizes, sizeof sizes) == CLOSE ||
        reply(it, REPLY_ACK, NULL, 0) == CLOSE)
        return CLOSE;
    return it->option == OPTION_GO ? TRANSMIT : NEXT_OPTION;
}

/* The following two advance *at through the option's data, and return false at its end. */
static bool take_number(const struct negotiation *it, uint32_t *at, uint32_t *number)
{
    if (it->length - *at < sizeof *number) return false;
    memcpy(number, it->data + *at, sizeof *number);
    *number = be32toh(*number);
    *at += sizeof *number;
    return true;
}

static bool take_string(const struct negotiation *it, uint32_t *at, uint32_t *length)
{
    if (!take_number(it, at, length) || *length > it->length - *at) return false;
    *at += *length;
    return true;
}

/* The data: the export's name, the number of queries, and the queries. */
static enum step meta_context(struct negotiation *it)
{
    bool lists = it->option == OPTION_LIST_META_CONTEXT;
    struct {
        uint32_t id;
        char name[16];
    } context = {htobe32(lists ? 0 : ALLOCATION_CONTEXT), "base:allocation"};
    if (!lists) it->agreed.block_status = false;
    if (!lists && !it->agreed.structured_replies) return refuse(it, REPLY_INVALID, "request structured replies first");
    uint32_t at = 0, name_length = 0, queries = 0, length = 0;
    bool valid = take_string(it, &at, &name_length) && take_number(it, &at, &queries);
    bool matches = lists && queries == 0;
    for (; valid && queries > 0; queries--) {
        valid = take_string(it, &at, &length);
        if (valid && (length == strlen(context.name) || (lists && length == strlen("base:"))))
            matches |= memcmp(it->data + at - length, context.name, length) == 0;
    }
    if (!valid || at != it->length) return refuse(it, REPLY_INVALID, "the option's lengths do not add up");
    if (!is_export(it, it->data + 4, name_length)) return refuse_export(it);
    if (!lists) it->agreed.block_status = matches;
    if (matches && reply(it, REPLY_META_CONTEXT, &context, sizeof context.id + strlen(context.name)) == CLOSE)
        return CLOSE;
    return reply(it, REPLY_ACK, NULL, 0);
}

static enum step next_option(struct negotiation *it)
{
    struct option_header header;
    if (!receive_all(it->socket, &header, sizeof header) || be64toh(header.magic) != MAGIC_OPTION) return CLOSE;
    it->option = be32toh(header.option);
    it->length = be32toh(header.length);
    if (it->length > sizeof it->data) {
        if (it->option == OPTION_EXPORT_NAME || it->length > PAYLOAD_MAX || !receive_and_drop(it->socket, it->length))
            return CLOSE;
        return refuse(it, REPLY_TOO_BIG, "an option may have at most 8,192 bytes");
    }
    if (!receive_all(it->socket, it->data, it->length)) return CLOSE;
    switch (it->option) {
    case OPTION_EXPORT_NAME:
        return export_name(it);
    case OPTION_ABORT:
        reply(it, REPLY_ACK, NULL, 0);
        return CLOSE;
    case OPTION_LIST:
        return list(it);
    case OPTION_INFO:
    case OPTION_GO:
        return info(it);
    case OPTION_STRUCTURED_REPLY:
        if (it->length != 0) return refuse(it, REPLY_INVALID, "NBD_OPT_STRUCTURED_REPLY takes no data");
        it->agreed.structured_replies = true;
        return reply(it, REPLY_ACK, NULL, 0);
    case OPTION_LIST_META_CONTEXT:
    case OPTION_SET_META_CONTEXT:
        return meta_context(it);
    default:
        return reply(it, REPLY_UNSUPPORTED, NULL, 0);
    }
}

static void set_timeouts(int socket, int seconds)
{
    struct timeval timeout = {.tv_sec = seconds};
    setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
}

bool handshake(int socket, const struct device *device, struct extensions *agreed)
{
    enum { KNOWN = HANDSHAKE_FIXED_NEWSTYLE | HANDSHAKE_NO_ZEROES };
    struct __attribute__((packed)) {
        uint64_t magic, option_magic;
        uint16_t flags;
    } greeting = {htobe64(MAGIC_GREETING), htobe64(MAGIC_OPTION), htobe16(KNOWN)};
    struct negotiation it = {.socket = socket, .device = device};
    set_timeouts(socket, TIMEOUT_S);
    if (!send_parts(socket, &(struct iovec){&greeting, sizeof greeting}, 1) ||
        !receive_all(socket, &it.client_flags, sizeof it.client_flags))
        return false;
    it.client_flags = be32toh(it.client_flags);
    enum step step = it.client_flags & ~KNOWN ? CLOSE : NEXT_OPTION;
    for (int i = 0; i < OPTIONS_MAX && step == NEXT_OPTION; i++) step = next_option(&it);
    set_timeouts(socket, 0);
    *agreed = it.agreed;
    return step == TRANSMIT;
}
