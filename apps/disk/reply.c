#include "reply.h"

#include <endian.h>

#include "allocation.h"

uint32_t reply_block_status(const struct request_header *request, void *to)
{
    struct descriptor {
        uint32_t length, state;
    } *runs = to;
    uint32_t count = 0, count_max = request->flags & COMMAND_FLAG_REQ_ONE ? 1 : BLOCK_STATUS_BYTES_MAX / sizeof *runs;
    for (uint32_t done = 0; done < request->length && count < count_max;) {
        bool hole;
        uint32_t length = allocation_run(request->offset + done, request->length - done, &hole);
        runs[count++] = (struct descriptor){htobe32(length), htobe32(hole ? STATE_HOLE | STATE_ZERO : 0)};
        done += length;
    }
    return count * sizeof *runs;
}

size_t reply_structured(const struct request_header *request, uint32_t error, uint32_t payload_bytes,
                        struct structured_header *to)
{
    *to = (struct structured_header){
        .magic = htobe32(MAGIC_STRUCTURED_REPLY), .flags = htobe16(STRUCTURED_FLAG_DONE), .cookie = request->cookie};
    uint16_t type = STRUCTURED_NONE;
    uint32_t prefix = 0;
    if (error != 0) {
        type = STRUCTURED_ERROR;
        to->error = htobe32(error);
        prefix = sizeof to->error + sizeof(uint16_t);
    } else if (request->command == COMMAND_BLOCK_STATUS) {
        type = STRUCTURED_BLOCK_STATUS;
        to->context = htobe32(ALLOCATION_CONTEXT);
        prefix = sizeof to->context;
    } else if (payload_bytes > 0) {
        type = STRUCTURED_DATA;
        to->offset = htobe64(request->offset);
        prefix = sizeof to->offset;
    }
    to->type = htobe16(type);
    to->length = htobe32(prefix + (error != 0 ? 0 : payload_bytes));
    return offsetof(struct structured_header, offset) + prefix;
}
