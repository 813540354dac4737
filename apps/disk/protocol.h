/* The parts of the NBD protocol (doc/proto.md of the NBD project) that this server uses. Numbers are big-endian. */
#ifndef RUM_DISK_PROTOCOL_H
#define RUM_DISK_PROTOCOL_H

#include <stdbool.h>
#include <stdint.h>

#define MAGIC_GREETING 0x4e42444d41474943u /* "NBDMAGIC" */
#define MAGIC_OPTION 0x49484156454f5054u   /* "IHAVEOPT" */
#define MAGIC_OPTION_REPLY 0x3e889045565a9u
#define MAGIC_REQUEST 0x25609513u
#define MAGIC_REPLY 0x67446698u
#define MAGIC_STRUCTURED_REPLY 0x668e33efu

enum { HANDSHAKE_FIXED_NEWSTYLE = 1, HANDSHAKE_NO_ZEROES = 2 };
enum { OPTION_EXPORT_NAME = 1, OPTION_ABORT = 2, OPTION_LIST = 3, OPTION_INFO = 6, OPTION_GO = 7 };
enum { OPTION_STRUCTURED_REPLY = 8, OPTION_LIST_META_CONTEXT = 9, OPTION_SET_META_CONTEXT = 10 };
enum { INFO_EXPORT = 0, INFO_BLOCK_SIZE = 3 };

#define REPLY_ACK 1u
#define REPLY_SERVER 2u
#define REPLY_INFO 3u
#define REPLY_META_CONTEXT 4u
#define REPLY_UNSUPPORTED 0x80000001u
#define REPLY_INVALID 0x80000003u
#define REPLY_UNKNOWN 0x80000006u
#define REPLY_TOO_BIG 0x80000009u

enum {
    EXPORT_HAS_FLAGS = 1 << 0,
    EXPORT_FLUSH = 1 << 2,
    EXPORT_FUA = 1 << 3,
    EXPORT_TRIM = 1 << 5,
    EXPORT_WRITE_ZEROES = 1 << 6,
    EXPORT_MULTI_CONN = 1 << 8,
};

enum { COMMAND_READ, COMMAND_WRITE, COMMAND_DISCONNECT, COMMAND_FLUSH, COMMAND_TRIM, COMMAND_WRITE_ZEROES = 6 };
enum { COMMAND_BLOCK_STATUS = 7 };
enum { COMMAND_FLAG_FUA = 1, COMMAND_FLAG_NO_HOLE = 2, COMMAND_FLAG_REQ_ONE = 8 };
enum { STRUCTURED_NONE = 0, STRUCTURED_DATA = 1, STRUCTURED_BLOCK_STATUS = 5, STRUCTURED_ERROR = 0x8001 };
enum { STRUCTURED_FLAG_DONE = 1 };
enum { ALLOCATION_CONTEXT = 1, STATE_HOLE = 1, STATE_ZERO = 2 };
enum { ERROR_IO = 5, ERROR_INVALID = 22, ERROR_NO_SPACE = 28 };

/* The largest read or write that a client may send without having been told a limit. */
enum { PAYLOAD_MAX = 32 << 20 };

struct __attribute__((packed)) option_header {
    uint64_t magic;
    uint32_t option, length;
};

struct __attribute__((packed)) option_reply {
    uint64_t magic;
    uint32_t option, type, length;
};

struct __attribute__((packed)) request_header {
    uint32_t magic;
    uint16_t flags, command;
    uint64_t cookie, offset;
    uint32_t length;
};

struct reply_header {
    uint32_t magic, error;
    uint64_t cookie;
};

struct __attribute__((packed)) structured_header {
    uint32_t magic;
    uint16_t flags, type;
    uint64_t cookie;
    uint32_t length;
    /* The start of the payload, by type. An error is followed by the length of its message, which is 0. */
    union __attribute__((packed)) {
        uint64_t offset;
        uint32_t context, error;
    };
};

/* What a client has negotiated. */
struct extensions {
    bool structured_replies, block_status;
};

_Static_assert(sizeof(struct structured_header) == 28, "a structured reply's layout");
_Static_assert(sizeof(struct option_header) == 16 && sizeof(struct option_reply) == 20, "the handshake's layout");
_Static_assert(sizeof(struct request_header) == 28 && sizeof(struct reply_header) == 16, "the transmission's layout");

#endif
