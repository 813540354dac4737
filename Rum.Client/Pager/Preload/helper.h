/* The processes that serve a job: its pager, and the server of its shared memory. Results are those of kernel.h. */
#ifndef RUM_PRELOAD_HELPER_H
#define RUM_PRELOAD_HELPER_H

#include <sys/socket.h>
#include <sys/types.h>
#include <sys/un.h>

/* The descriptor under which a new helper finds its listening socket. */
enum { LISTENER = 3 };

struct helper {
    /* In the abstract namespace, which needs no directory and no cleaning up. */
    struct sockaddr_un address;
    socklen_t address_bytes;
    uid_t owner;
    int was_started; /* by this process */
};

/* Runs in a child of vfork, and gets the address of a descriptor. It calls helper_detach, and then exec. */
typedef int helper_function(void *descriptor);

/* Chooses the address for this job and user. */
void helper_name(struct helper *helper, const char *prefix);

/* Connects, whoever the user is by now. */
int helper_connect(const struct helper *helper);

/* Connects, and starts the helper if there is none. */
int helper_open(struct helper *helper, helper_function *become);

/* Starts a helper, which is no child for the program's wait to find. It does not keep the mount `hidden`, if any. */
void helper_start(helper_function *become, int descriptor, const char *hidden);

/* Leaves the program's terminal and descriptors, except for one that becomes LISTENER, and perhaps stderr. */
void helper_detach(int descriptor, int keeps_stderr);

#endif
