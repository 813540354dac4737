// A peer's answer to the same question: values by their keys from redis-server, rum-kvs or memcached on loopback, one
// request outstanding (--depth 1) or many, on one connection or several. One line of JSON. Usage: peer --protocol
// redis|memcached --port N [--op get|set] [--keys 65536] [--bytes 4096] [--ops 100000] [--depth 1] [--connections 1]
// [--pattern random|zipf] [--fill yes|no|only] [--address 127.0.0.1] [--cpu N] [--peers PID,...]
#include <arpa/inet.h>
#include <getopt.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include "measure.h"
#include "zipf.h"

enum { VALUE_MAX = 4096, DEPTH_MAX = 64, CONNECTIONS_MAX = 64, REQUEST = VALUE_MAX + 256, ANSWER = 1 << 20 };

struct connection {
    int socket;
    size_t begin, end;
    uint64_t asked_ns;
    char answers[ANSWER];
};

static struct connection connections[CONNECTIONS_MAX];
static int is_redis, is_get = 1, length = VALUE_MAX;
static char value[VALUE_MAX], request[DEPTH_MAX * REQUEST];
static uint64_t keys = 65536, next_key, seed = 0x9e3779b97f4a7c15u;
static struct zipf skew;
static const char *host = "127.0.0.1";

static void die(const char *what) {
    fprintf(stderr, "peer: %s: %s\n", what, strerror(errno));
    exit(3);
}

static void connect_to(struct connection *to, int port) {
    struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr.s_addr = inet_addr(host)};
    int one = 1;
    to->socket = socket(AF_INET, SOCK_STREAM, 0);
    if (to->socket < 0 || connect(to->socket, (struct sockaddr *)&address, sizeof address) != 0) die("connect");
    setsockopt(to->socket, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
}

static size_t format_request(char *to, uint64_t key, int get) {
    int n;
    if (is_redis)
        n = get ? sprintf(to, "*2\r\n$3\r\nGET\r\n$10\r\nk%09lu\r\n", key)
                : sprintf(to, "*3\r\n$3\r\nSET\r\n$10\r\nk%09lu\r\n$%d\r\n", key, length);
    else
        n = get ? sprintf(to, "get k%09lu\r\n", key) : sprintf(to, "set k%09lu 0 0 %d\r\n", key, length);
    if (get) return (size_t)n;
    memcpy(to + n, value, (size_t)length);
    memcpy(to + n + length, "\r\n", 2);
    return (size_t)(n + length + 2);
}

static void more(struct connection *from) {
    if (from->begin > 0) {
        memmove(from->answers, from->answers + from->begin, from->end - from->begin);
        from->end -= from->begin;
        from->begin = 0;
    }
    ssize_t n = read(from->socket, from->answers + from->end, ANSWER - from->end);
    if (n <= 0) die("read");
    from->end += (size_t)n;
}

static void take_line(struct connection *from, char *to, size_t size) {
    for (;;) {
        char *end = memchr(from->answers + from->begin, '\n', from->end - from->begin);
        if (end != NULL) {
            size_t n = (size_t)(end - (from->answers + from->begin)) + 1;
            if (n >= size) die("an answer line is too long");
            memcpy(to, from->answers + from->begin, n);
            to[n] = 0;
            from->begin += n;
            return;
        }
        more(from);
    }
}

static void take_answer(struct connection *from, int get) {
    char line[256];
    take_line(from, line, sizeof line);
    if (!get) {
        if (strncmp(line, is_redis ? "+OK" : "STORED", is_redis ? 3 : 6) != 0) die(line);
        return;
    }
    if (is_redis ? line[0] != '$' || atoi(line + 1) != length : strncmp(line, "VALUE ", 6) != 0) die(line);
    size_t whole = (size_t)length + 2;
    while (from->end - from->begin < whole) more(from);
    if (memcmp(from->answers + from->begin, value, (size_t)(length < 64 ? length : 64)) != 0) die("wrong value");
    from->begin += whole;
    if (!is_redis) take_line(from, line, sizeof line);
}

static uint64_t choose(void) { return skew.count > 0 ? zipf_next(&skew, &seed) : (next_random(&seed) >> 1) % keys; }

static void ask(struct connection *to, uint64_t count, int get, int in_order) {
    size_t size = 0;
    for (uint64_t i = 0; i < count; i++)
        size += format_request(request + size, in_order ? next_key++ % keys : choose(), get);
    to->asked_ns = now_ns();
    for (size_t sent = 0; sent < size;) {
        ssize_t n = write(to->socket, request + sent, size - sent);
        if (n <= 0) die("write");
        sent += (size_t)n;
    }
}

// Each connection by turns gets its answers and asks again, so that all but one of them are under way.
static void run(uint64_t operations, uint64_t depth, int count, int get, int in_order, struct histogram *times) {
    uint64_t rounds = (operations + depth - 1) / depth, asked = 0;
    for (; asked < rounds && asked < (uint64_t)count; asked++) ask(&connections[asked], depth, get, in_order);
    for (uint64_t done = 0; done < rounds; done++) {
        struct connection *next = &connections[done % (uint64_t)count];
        for (uint64_t i = 0; i < depth; i++) take_answer(next, get);
        record(times, now_ns() - next->asked_ns);
        if (asked++ < rounds) ask(next, depth, get, in_order);
    }
}

int main(int argc, char **argv) {
    static const struct option options[] = {{"protocol", 1, 0, 'p'},
                                            {"port", 1, 0, 'P'},
                                            {"address", 1, 0, 'a'},
                                            {"op", 1, 0, 'o'},
                                            {"keys", 1, 0, 'k'},
                                            {"bytes", 1, 0, 'b'},
                                            {"ops", 1, 0, 'n'},
                                            {"depth", 1, 0, 'd'},
                                            {"connections", 1, 0, 'C'},
                                            {"pattern", 1, 0, 'r'},
                                            {"fill", 1, 0, 'F'},
                                            {"cpu", 1, 0, 'c'},
                                            {"peers", 1, 0, 'f'},
                                            {0, 0, 0, 0}};
    uint64_t operations = 100000, depth = 1;
    int port = 6379, count = 1;
    const char *peers = NULL, *fill = "yes", *pattern = "random";
    for (int o; (o = getopt_long(argc, argv, "", options, NULL)) != -1;) {
        switch (o) {
            case 'p': is_redis = strcmp(optarg, "redis") == 0; break;
            case 'P': port = atoi(optarg); break;
            case 'a': host = optarg; break;
            case 'o': is_get = strcmp(optarg, "get") == 0; break;
            case 'k': keys = strtoull(optarg, NULL, 10); break;
            case 'b': length = atoi(optarg); break;
            case 'n': operations = strtoull(optarg, NULL, 10); break;
            case 'd': depth = strtoull(optarg, NULL, 10); break;
            case 'C': count = atoi(optarg); break;
            case 'r': pattern = optarg; break;
            case 'F': fill = optarg; break;
            case 'c': pin(atoi(optarg)); break;
            case 'f': peers = optarg; break;
            default: return 2;
        }
    }
    if (keys == 0 || operations == 0 || depth == 0 || depth > DEPTH_MAX || length < 1 || length > VALUE_MAX || count < 1
        || count > CONNECTIONS_MAX) {
        fprintf(
            stderr,
            "peer: --keys and --ops must be above 0, --bytes from 1 to %d, --depth and --connections from 1 to %d\n",
            VALUE_MAX, DEPTH_MAX);
        return 2;
    }
    for (int i = 0; i < VALUE_MAX; i++) value[i] = (char)('a' + i % 26);
    for (int i = 0; i < count; i++) connect_to(&connections[i], port);
    struct histogram *times = calloc(1, sizeof *times);
    if (strcmp(fill, "no") != 0) run(keys, DEPTH_MAX / 2, 1, 0, 1, times);
    if (strcmp(fill, "only") == 0) return 0;
    if (strcmp(pattern, "zipf") == 0) skew = zipf_of(keys);
    memset(times, 0, sizeof *times);
    struct cpu_use before = cpu_now(peers);
    uint64_t start = now_ns();
    run(operations, depth, count, is_get, 0, times);
    uint64_t elapsed = now_ns() - start;
    struct cpu_use after = cpu_now(peers);
    printf("{\"p50_us\":%.2f,\"p99_us\":%.2f,\"ops_per_s\":%.0f,", percentile_us(times, 0.5),
           percentile_us(times, 0.99), (double)((operations + depth - 1) / depth * depth) * 1e9 / (double)elapsed);
    print_disturbance(before, after);
    free(times);
    return 0;
}
