// What a link between two network namespaces can do without RUM, as lines of JSON; and a relay that delays it.
//
//   link udp|tcp --server-net FILE --address IP [--pages 1] [--mtu 1500] [--ms 200] [--cpu N] [--server-cpu N] [--laps]
//   link stream ...                               the same options; one TCP flow from the server, in pages a second
//   link relay INTERFACE INTERFACE MICROSECONDS   passes packets between the interfaces, each that much later
//
// udp and tcp request --pages pages of 4 KiB at a time and poll for the reply. udp uses UDP_SEGMENT and UDP_GRO, and
// packets as long as --mtu allows.
#include <arpa/inet.h>
#include <fcntl.h>
#include <getopt.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "measure.h"

enum { PAGE = 4096, REQUEST = 128, PAGES_MAX = 32, MESSAGE_MAX = 65000, BUFFER = 1 << 18, HELD_MAX = 256 };
enum protocol { UDP, TCP, STREAM };

static const uint64_t SPIN_NS = 200000, TIMEOUT_NS = 5000000000;

static enum protocol protocol;
static int pages = 1, mtu = 1500;
static char buffer[BUFFER];

static void die(const char *what) {
    fprintf(stderr, "link: %s: %s\n", what, strerror(errno));
    exit(3);
}

static int number(const char *text) { return (int)strtol(text, NULL, 10); }

static void set_option(int socket, int level, int name, int value) {
    if (setsockopt(socket, level, name, &value, sizeof value) != 0) die("setsockopt");
}

// A page goes as one packet of 4,200 bytes, or as three of 1,466: each has room for a header.
static int segment_bytes(void) { return mtu >= 4228 ? 4200 : 1466; }

static int reply_bytes(void) { return pages * (protocol == TCP ? PAGE : mtu >= 4228 ? 4200 : 3 * 1466); }

// Polls for a moment and then blocks, as a silo does, so that an idle server leaves its CPU to the others.
static ssize_t receive(int socket, struct sockaddr_in *from, int timeout_ms) {
    socklen_t length = sizeof *from;
    for (uint64_t begun = now_ns();;) {
        ssize_t got = recvfrom(socket, buffer, BUFFER, MSG_DONTWAIT, (struct sockaddr *)from, from ? &length : NULL);
        if (got >= 0 || errno != EAGAIN) return got;
        struct pollfd waiting = {.fd = socket, .events = POLLIN};
        if ((protocol == STREAM || now_ns() - begun > SPIN_NS) && poll(&waiting, 1, timeout_ms) == 0) {
            errno = ETIMEDOUT;
            return -1;
        }
    }
}

static void serve_udp(int socket) {
    set_option(socket, SOL_UDP, UDP_SEGMENT, segment_bytes());
    int most = MESSAGE_MAX / segment_bytes() * segment_bytes();
    for (struct sockaddr_in from; receive(socket, &from, -1) >= 0;)
        for (int left = reply_bytes(); left > 0; left -= most)
            if (sendto(socket, buffer, (size_t)(left < most ? left : most), 0, (void *)&from, sizeof from) < 0)
                die("sendto");
}

static void serve_tcp(int listener) {
    for (int client; (client = accept(listener, NULL, NULL)) >= 0; close(client)) {
        set_option(client, IPPROTO_TCP, TCP_NODELAY, 1);
        size_t bytes = protocol == STREAM ? BUFFER : (size_t)reply_bytes();
        while (protocol == STREAM || receive(client, NULL, -1) > 0)
            if (send(client, buffer, bytes, MSG_NOSIGNAL) < 0) break;
    }
}

static int open_socket(void) {
    int made = socket(AF_INET, protocol == UDP ? SOCK_DGRAM : SOCK_STREAM, 0);
    if (made < 0) die("socket");
    return made;
}

// Starts the server in its namespace, and fills in the port that it has got.
static pid_t start_server(const char *net, struct sockaddr_in *address, int cpu) {
    int ends[2];
    if (pipe(ends) != 0) die("pipe");
    pid_t server = fork();
    if (server == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        pin(cpu);
        if (setns(open(net, O_RDONLY), CLONE_NEWNET) != 0) die(net);
        int socket = open_socket();
        socklen_t length = sizeof *address;
        if (bind(socket, (void *)address, length) != 0 || getsockname(socket, (void *)address, &length) != 0)
            die("bind");
        if ((protocol != UDP && listen(socket, 1) != 0) || write(ends[1], address, length) < 0) die("listen");
        (protocol == UDP ? serve_udp : serve_tcp)(socket);
        die("the server's socket");
    }
    close(ends[1]);
    if (server < 0 || read(ends[0], address, sizeof *address) != sizeof *address) die("the server did not start");
    return server;
}

static void measure_lap(const struct sockaddr_in *address, uint64_t lap_ns, const char *peers) {
    static struct histogram times;
    memset(&times, 0, sizeof times);
    int socket = open_socket();
    if (connect(socket, (const void *)address, sizeof *address) != 0) die("connect");
    set_option(socket, protocol == UDP ? SOL_UDP : IPPROTO_TCP, protocol == UDP ? UDP_GRO : TCP_NODELAY, 1);
    if (protocol == UDP) set_option(socket, SOL_SOCKET, SO_RCVBUFFORCE, 8 << 20);
    struct cpu_use before = cpu_now(peers);
    uint64_t begun = now_ns(), now = begun, bytes = 0;
    while (now - begun < lap_ns) {
        if (protocol != STREAM && send(socket, buffer, REQUEST, 0) != REQUEST) die("send");
        for (uint64_t end = bytes + (protocol == STREAM ? 1 : (uint64_t)reply_bytes()); bytes < end;) {
            ssize_t got = receive(socket, NULL, (int)(TIMEOUT_NS / 1000000));
            if (got <= 0) die("receive");
            bytes += (uint64_t)got;
        }
        uint64_t asked = now;
        now = now_ns();
        if (protocol != STREAM) record(&times, now - asked);
    }
    double received = protocol == STREAM ? (double)bytes / PAGE : (double)times.total * pages;
    printf("{\"p50_us\":%.2f,\"p99_us\":%.2f,\"ops_per_s\":%.0f,", percentile_us(&times, 0.5),
           percentile_us(&times, 0.99), received * 1e9 / (double)(now - begun));
    print_disturbance(before, cpu_now(peers));
    close(socket);
}

// The header of PACKET_VNET_HDR keeps a packet's pending checksum and segmentation for the other side.
static int open_interface(const char *name) {
    struct sockaddr_ll address = {
        .sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ALL), .sll_ifindex = (int)if_nametoindex(name)};
    int made = socket(AF_PACKET, SOCK_RAW | SOCK_NONBLOCK, 0);
    if (made < 0 || address.sll_ifindex == 0) die(name);
    set_option(made, SOL_PACKET, PACKET_VNET_HDR, 1);
    set_option(made, SOL_PACKET, PACKET_IGNORE_OUTGOING, 1);
    set_option(made, SOL_SOCKET, SO_RCVBUFFORCE, 8 << 20);
    if (bind(made, (void *)&address, sizeof address) != 0) die(name);
    return made;
}

static _Noreturn void relay(const char *one, const char *other, uint64_t delay_ns) {
    static struct {
        uint64_t due_ns;
        ssize_t length;
        int to;
        char bytes[65536 + 128];
    } held[HELD_MAX];
    struct pollfd ends[2] = {{.fd = open_interface(one)}, {.fd = open_interface(other)}};
    prctl(PR_SET_TIMERSLACK, 1);
    puts("relaying");
    fflush(stdout);
    for (unsigned first = 0, next = 0;;) {
        for (int i = 0; i < 2; i++) {
            for (; next - first < HELD_MAX; next++) {
                ssize_t length = recv(ends[i].fd, held[next % HELD_MAX].bytes, sizeof held->bytes, 0);
                if (length < 0) break;
                held[next % HELD_MAX].due_ns = now_ns() + delay_ns;
                held[next % HELD_MAX].length = length;
                held[next % HELD_MAX].to = ends[1 - i].fd;
            }
        }
        uint64_t now = now_ns();
        for (; first != next && held[first % HELD_MAX].due_ns <= now; first++)
            send(held[first % HELD_MAX].to, held[first % HELD_MAX].bytes, (size_t)held[first % HELD_MAX].length, 0);
        ends[0].events = ends[1].events = next - first < HELD_MAX ? POLLIN : 0;
        struct timespec wait = {.tv_nsec = first == next ? 0 : (long)(held[first % HELD_MAX].due_ns - now)};
        if (ppoll(ends, 2, first == next ? NULL : &wait, NULL) < 0 && errno != EINTR) die("ppoll");
    }
}

int main(int argc, char **argv) {
    static const struct option options[] = {
        {"server-net", 1, 0, 'n'}, {"address", 1, 0, 'a'}, {"pages", 1, 0, 'p'},      {"mtu", 1, 0, 'm'},
        {"ms", 1, 0, 't'},         {"cpu", 1, 0, 'c'},     {"server-cpu", 1, 0, 's'}, {"laps", 0, 0, 'l'},
        {0, 0, 0, 0}};
    if (argc == 5 && strcmp(argv[1], "relay") == 0) relay(argv[2], argv[3], (uint64_t)number(argv[4]) * 1000);
    struct sockaddr_in address = {.sin_family = AF_INET};
    const char *net = NULL;
    int lap_ms = 200, cpu = -1, server_cpu = -1, by_turns = 0;
    for (int o; (o = getopt_long(argc, argv, "", options, NULL)) != -1;) {
        switch (o) {
            case 'n': net = optarg; break;
            case 'a': inet_pton(AF_INET, optarg, &address.sin_addr); break;
            case 'p': pages = number(optarg); break;
            case 'm': mtu = number(optarg); break;
            case 't': lap_ms = number(optarg); break;
            case 'c': cpu = number(optarg); break;
            case 's': server_cpu = number(optarg); break;
            case 'l': by_turns = 1; break;
            default: return 2;
        }
    }
    const char *name = optind < argc ? argv[optind] : "";
    protocol = strcmp(name, "udp") == 0 ? UDP : strcmp(name, "tcp") == 0 ? TCP : STREAM;
    if ((protocol == STREAM && strcmp(name, "stream") != 0) || !net || pages < 1 || pages > PAGES_MAX || lap_ms < 1) {
        fprintf(stderr, "link: needs udp, tcp or stream, --server-net, and 1 to %d --pages\n", PAGES_MAX);
        return 2;
    }
    pid_t server = start_server(net, &address, server_cpu);
    char peers[16];
    snprintf(peers, sizeof peers, "%d", server);
    pin(cpu);
    for (int laps = 0; next_lap(by_turns, &laps);) measure_lap(&address, (uint64_t)lap_ms * 1000000, peers);
    kill(server, SIGKILL);
    waitpid(server, NULL, 0);
    return 0;
}
