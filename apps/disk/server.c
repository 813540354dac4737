#include "server.h"

#include <errno.h>
#include <inttypes.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "connection.h"
#include "handshake.h"
#include "protocol.h"
#include "system.h"

enum { CLIENTS_MAX = 64, SEND_BUFFER_BYTES = 1 << 20 };

struct client {
    struct connection *connection;
    int socket; /* guarded by clients_lock, like active */
    bool active;
};

static struct device device;
static struct client clients[CLIENTS_MAX];
static pthread_mutex_t clients_lock = PTHREAD_MUTEX_INITIALIZER;

/* Removes the socket of a server that was killed, and nothing else. */
static void remove_stale(const struct sockaddr_un *address)
{
    struct stat status;
    const char *path = address->sun_path;
    if (lstat(path, &status) != 0) return;
    if (!S_ISSOCK(status.st_mode)) fail("%s exists and is not a socket; choose another path with --socket", path);
    int probe = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (connect(probe, (const struct sockaddr *)address, sizeof *address) == 0 || errno != ECONNREFUSED)
        fail("the socket %s is in use; stop its server, or choose another path with --socket", path);
    close(probe);
    unlink(path);
}

static int listen_unix(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (strlen(path) >= sizeof address.sun_path)
        fail("the path %s has more than %zu bytes; choose a shorter one with --socket", path,
             sizeof address.sun_path - 1);
    memcpy(address.sun_path, path, strlen(path));
    remove_stale(&address);
    int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    umask(0177);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) != 0 || listen(listener, CLIENTS_MAX) != 0)
        fail("cannot listen on %s: %s; choose another path with --socket", path, strerror(errno));
    return listener;
}

static int listen_tcp(const char *host, const char *port)
{
    struct addrinfo *address, hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_socktype = SOCK_STREAM};
    int error = getaddrinfo(host, port, &hints, &address), on = 1;
    if (error != 0) fail("--listen: %s is invalid: %s", host, gai_strerror(error));
    int listener = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    /* Accepted sockets inherit these. */
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    setsockopt(listener, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (bind(listener, address->ai_addr, address->ai_addrlen) != 0 || listen(listener, CLIENTS_MAX) != 0)
        fail("cannot listen on %s port %s: %s; choose another address with --listen", host, port, strerror(errno));
    freeaddrinfo(address);
    return listener;
}

static void *run_client(void *argument)
{
    struct client *client = argument;
    pthread_detach(pthread_self());
    struct extensions agreed;
    if (handshake(client->socket, &device, &agreed)) connection_serve(client->connection, client->socket, agreed);
    pthread_mutex_lock(&clients_lock);
    close(client->socket);
    client->active = false;
    pthread_mutex_unlock(&clients_lock);
    return NULL;
}

/* With clients_lock. */
static bool admit(int socket)
{
    struct client *client = clients;
    while (client < clients + CLIENTS_MAX && client->active) client++;
    if (client == clients + CLIENTS_MAX) {
        say("refusing a connection: %d are open, which is the limit; close some", CLIENTS_MAX);
        return false;
    }
    if (client->connection == NULL) client->connection = connection_create(&device, PAYLOAD_MAX);
    client->socket = socket;
    pthread_t thread;
    int error = client->connection == NULL ? errno : start_thread(&thread, run_client, client);
    if (error != 0) say("refusing a connection: %s; raise the limits of this process", strerror(error));
    return client->active = error == 0;
}

static void accept_client(int listener, bool local)
{
    int socket = accept4(listener, NULL, NULL, SOCK_CLOEXEC), bytes = SEND_BUFFER_BYTES;
    if (socket < 0 && (errno == EMFILE || errno == ENFILE)) {
        say("cannot accept a connection: %s; raise ulimit -n. Retrying in a second", strerror(errno));
        sleep(1);
    }
    if (socket < 0) return;
    /* TCP sizes its buffer by itself. */
    if (local) setsockopt(socket, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes);
    pthread_mutex_lock(&clients_lock);
    if (!admit(socket)) close(socket);
    pthread_mutex_unlock(&clients_lock);
}

static const char *socket_path;

static void remove_socket(void)
{
    if (socket_path != NULL) unlink(socket_path);
}

void serve_disk(const char *name, uint64_t bytes, unsigned flags, const char *address, const char *port)
{
    /* First, so that a wrong address creates no disk. Early clients wait in the backlog. */
    int listener = port ? listen_tcp(address, port) : listen_unix(address);
    socket_path = port ? NULL : address;
    atexit(remove_socket);
    device_open_disk(&device, name, bytes, flags);
    sigset_t stop = block_stop_signals();
    struct pollfd waits[] = {{signalfd(-1, &stop, SFD_CLOEXEC), POLLIN, 0}, {listener, POLLIN, 0}};
    if (waits[0].fd < 0) fail("cannot wait for signals: %s; raise ulimit -n", strerror(errno));

    printf("Serving %s (%" PRIu64 " bytes) at ", name, device.bytes);
    if (port == NULL)
        printf("nbd+unix:///%s?socket=%s\n", name, address);
    else
        printf(strchr(address, ':') ? "nbd://[%s]:%s/%s\n" : "nbd://%s:%s/%s\n", address, port, name);
    fflush(stdout);

    while (waits[0].revents == 0)
        if (poll(waits, 2, -1) > 0 && waits[1].revents) accept_client(listener, port == NULL);

    /* Clients must see a disconnect, after which they can retry, and not the errors that rum_end causes. */
    pthread_mutex_lock(&clients_lock);
    for (int i = 0; i < CLIENTS_MAX; i++)
        if (clients[i].active) shutdown(clients[i].socket, SHUT_RDWR);
    pthread_mutex_unlock(&clients_lock);
    device_stop(&device);
    rum_end();
}
