/* Under rum run: sends seeded, damaged messages to its own job's pager, and then checks its memory. */
#define WITHOUT_LIBRUM
#include "../../../../Rum.Client/Pager/Preload/protocol.h"
#include "../../../Rum.Client/Native/programs/check.h"

#include <sys/socket.h>
#include <sys/un.h>

enum { BYTES = 48 << 20, CONNECTIONS = 300, FILES_MAX = FILES + 2 };

static uint64_t state;

static uint64_t below(uint64_t bound) { return mix(state++) % bound; }

static int connect_to_pager(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const char *job = getenv("RUM_RUN_JOB");
    CHECK(job != NULL, "this is no job");
    int length = snprintf(address.sun_path + 1, sizeof address.sun_path - 1, "rum-run/%s/%08x", job, geteuid());
    socklen_t bytes = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)length);
    int pager = socket(AF_UNIX, SOCK_SEQPACKET, 0);
    CHECK(pager >= 0 && connect(pager, (struct sockaddr *)&address, bytes) == 0, "connect");
    return pager;
}

/* Any kind and argument, too short or too long, with too few or too many descriptors of the wrong kind. */
static void send_damaged(int pager, int file)
{
    struct message content[2] = {{PROTOCOL_VERSION, (uint32_t)below(MESSAGE_END + 2), below(4)}};
    content->argument += mix(state++) / PAGE * PAGE;
    content->argument >>= below(2) ? 0 : below(64);
    if (below(4) == 0) ((unsigned char *)content)[below(sizeof *content)] ^= 0xff;
    struct iovec part = {content, below(4) == 0 ? 1 + below(sizeof content) : sizeof *content};
    size_t files = below(FILES_MAX + 1);
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE(FILES_MAX * sizeof(int))];
    } passed = {.header = {CMSG_LEN(files * sizeof(int)), SOL_SOCKET, SCM_RIGHTS}};
    for (size_t i = 0; i < files; i++) memcpy(passed.bytes + CMSG_LEN(i * sizeof file), &file, sizeof file);
    struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1, .msg_control = passed.bytes};
    message.msg_controllen = files == 0 ? 0 : CMSG_SPACE(files * sizeof(int));
    CHECK(sendmsg(pager, &message, MSG_NOSIGNAL) == (ssize_t)part.iov_len, "sendmsg");
}

int main(int argc, char **argv)
{
    int ends[2];
    struct reply reply;
    char *memory = malloc(BYTES);
    CHECK(argc == 2 && memory != NULL && pipe(ends) == 0, "the start");
    state = mix(strtoull(argv[1], NULL, 10));
    fill(memory, BYTES, 1);
    for (int i = 0; i < CONNECTIONS; i++) {
        int pager = connect_to_pager();
        for (uint64_t left = below(8); left > 0; left--) send_damaged(pager, ends[1]);
        CHECK(shutdown(pager, SHUT_WR) == 0, "shutdown");
        while (read(pager, &reply, sizeof reply) > 0) {}
        close(pager);
    }
    /* This returns only once the pager has closed every descriptor that it was sent. */
    CHECK(close(ends[1]) == 0 && read(ends[0], &reply, 1) == 0, "the pipe");
    verify(memory, BYTES, 1);
    free(memory);
    return 0;
}
