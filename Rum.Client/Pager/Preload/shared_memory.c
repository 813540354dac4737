#define _GNU_SOURCE
#include "shared_memory.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sched.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include "growth.h"
#include "helper.h"
#include "kernel.h"
#include "limit.h"
#include "maps.h"
#include "sandbox.h"
#include "settings.h"
#include "text.h"

/* A server takes about as much memory as this. */
enum { MAPPING_MIN = 16 << 20 };
enum { NAME_TRIES = 100 };

static const char Device[] = "/dev/fuse", Place[] = "/dev/shm";

static char command[PATH_MAX];
static _Atomic int has_failed;

/* This library is in lib/rum or in lib, and the command in bin. */
static int find_command(void)
{
    static const char *const ways[] = {"/../../bin/rum", "/../bin/rum"};
    size_t directory = (size_t)(strrchr(settings.path, '/') - settings.path);
    if (directory + strlen(ways[0]) >= sizeof command) return 0;
    int is_in_rum = directory > 4 && memcmp(settings.path + directory - 4, "/rum", 4) == 0;
    memcpy(command, settings.path, directory);
    stpcpy(command + directory, ways[!is_in_rum]);
    return KERNEL(access, command, X_OK) == 0;
}

static int become_server(int descriptor, char *kind)
{
    char *words[] = {command, "--mount-server", kind, NULL};
    helper_detach(descriptor, 1);
    set_signal_mask(0);
    KERNEL(execve, command, words, settings.environment);
    return 1;
}

static int become_memory_server(void *listener) { return become_server(*(int *)listener, "memory"); }

static int become_shm_server(void *device) { return become_server(*(int *)device, "shm"); }

static long receive_descriptor(int socket)
{
    char unread;
    int descriptor = -1;
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE(sizeof descriptor)];
    } passed = {.bytes = {0}};
    struct iovec part = {&unread, sizeof unread};
    struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1, .msg_control = &passed};
    message.msg_controllen = sizeof passed;
    while (KERNEL(recvmsg, socket, &message, MSG_CMSG_CLOEXEC) == -EINTR) continue;
    if (passed.header.cmsg_type == SCM_RIGHTS) memcpy(&descriptor, CMSG_DATA(&passed.header), sizeof descriptor);
    return descriptor;
}

static long open_root(void)
{
    struct statfs system = {0};
    if (settings.has_shm && KERNEL(statfs, Place, &system) == 0 && system.f_type == FUSE_SUPER_MAGIC)
        return KERNEL(open, Place, O_PATH | O_CLOEXEC);
    if (has_failed || KERNEL(access, Device, R_OK | W_OK) != 0 || !find_command()) return -1;
    struct helper server = {0};
    long root = -1;
    helper_name(&server, "rum-shared/");
    /* A server that was idle may just be exiting. One that cannot start has said why. */
    for (int tries = 2; tries > 0 && root < 0 && !server.was_started; tries--) {
        int socket = helper_open(&server, become_memory_server);
        if (socket < 0) return socket;
        root = receive_descriptor(socket);
        KERNEL(close, socket);
    }
    has_failed = root < 0;
    return root;
}

static long create_deleted(long root)
{
    char name[sizeof ".rum-" + NUMBER_BYTES] = ".rum-";
    long file = -EEXIST;
    for (uint64_t i = 0; i < NAME_TRIES && file == -EEXIST; i++) {
        text_put_number(name + strlen(".rum-"), (uint64_t)KERNEL(gettid, 0) * NAME_TRIES + i);
        file = KERNEL(openat, root, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
    }
    if (file >= 0) KERNEL(unlinkat, root, name, 0);
    return file;
}

static int add_shared(const struct mapping *mapping, void *bytes)
{
    if (mapping->is_shared && mapping->major == 0) *(uint64_t *)bytes += mapping->end - mapping->start;
    return 0;
}

static int is_too_large(size_t length)
{
    uint64_t bytes = length;
    maps_visit(add_shared, &bytes);
    return bytes > limit_bytes() / 2;
}

long shared_memory_file(size_t length, int protection, int flags)
{
    const int kinds = MAP_TYPE | MAP_ANONYMOUS | MAP_HUGETLB | MAP_LOCKED | MAP_STACK | MAP_GROWSDOWN;
    struct rlimit size = {0};
    if ((flags & kinds) != (MAP_SHARED | MAP_ANONYMOUS) || protection != (PROT_READ | PROT_WRITE)) return -1;
    if (length < MAPPING_MIN || settings.path == NULL || growth_has_given_up() || sandbox_has_filter()) return -1;
    /* Beyond ulimit -f, ftruncate raises SIGXFSZ. */
    KERNEL(prlimit64, 0, RLIMIT_FSIZE, NULL, &size);
    if (size.rlim_cur < whole_pages(length) || !is_too_large(length)) return -1;
    long root = open_root();
    if (root < 0) return root;
    long file = create_deleted(root);
    KERNEL(close, root);
    if (file < 0 || KERNEL(ftruncate, file, whole_pages(length)) == 0) return file;
    KERNEL(close, file);
    return -1;
}

static int write_file(const char *path, const char *text)
{
    long file = KERNEL(open, path, O_WRONLY | O_CLOEXEC), written = KERNEL(write, file, text, strlen(text));
    KERNEL(close, file);
    return written > 0;
}

static int map_to_itself(const char *path, uint64_t id)
{
    char line[NUMBER_BYTES + NUMBER_BYTES + sizeof " 1"];
    stpcpy(text_put_number(stpcpy(text_put_number(line, id), " "), id), " 1");
    return write_file(path, line);
}

/* An ordinary user can have a mount namespace only in a user namespace, where it keeps its ids. */
static int enter_namespace(void)
{
    uint64_t user = (uint64_t)KERNEL(geteuid, 0), group = (uint64_t)KERNEL(getegid, 0);
    if (KERNEL(unshare, CLONE_NEWNS) != 0
        && !(KERNEL(unshare, CLONE_NEWUSER | CLONE_NEWNS) == 0 && write_file("/proc/self/setgroups", "deny")
             && map_to_itself("/proc/self/uid_map", user) && map_to_itself("/proc/self/gid_map", group)))
        return 0;
    return KERNEL(mount, NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) == 0;
}

static int try_in_child(void *unused)
{
    (void)unused;
    return !enter_namespace();
}

/* A policy may permit a user namespace but not its ids, and there is no way back. */
static int can_enter_namespace(void)
{
    _Alignas(16) char stack[PAGE];
    int status = -1;
    long child = kernel_clone(0, stack + sizeof stack, try_in_child, NULL);
    return child > 0 && KERNEL(wait4, child, &status, __WALL, NULL) == child && status == 0;
}

const char *shared_memory_mount(void)
{
    uint64_t user = (uint64_t)KERNEL(geteuid, 0), group = (uint64_t)KERNEL(getegid, 0);
    char options[128 + 3 * NUMBER_BYTES];
    struct stat root;
    if (KERNEL(access, Device, R_OK | W_OK) != 0) return "this user cannot open /dev/fuse";
    if (!find_command()) return "bin/rum is not installed beside librum-preload.so";
    if (!can_enter_namespace() || !enter_namespace())
        return "this user cannot create a mount namespace, or a user namespace for it";
    /* Only the job's processes are in the namespace, and they may change their user. */
    char *end = stpcpy(options, "rootmode=40000,default_permissions,allow_other,user_id=");
    end = text_put_number(stpcpy(text_put_number(end, user), ",group_id="), group);
    long device = KERNEL(open, Device, O_RDWR | O_CLOEXEC);
    text_put_number(stpcpy(end, ",fd="), (uint64_t)device);
    long mounted = KERNEL(mount, "rum", Place, "fuse.rum", MS_NOSUID | MS_NODEV | MS_NOATIME, options);
    /* Without the server in the namespace, the mount ends with the job's last process. */
    if (mounted == 0) helper_start(become_shm_server, (int)device, Place);
    KERNEL(close, device);
    if (mounted != 0) return "the kernel refuses to mount FUSE there";
    /* This waits until the server is ready, or has exited. */
    if (KERNEL(stat, Place, &root) == 0) return NULL;
    KERNEL(umount2, Place, MNT_DETACH);
    return "its server did not start";
}
