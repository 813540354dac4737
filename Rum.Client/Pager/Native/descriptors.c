/*
 * RUM_FAULT=inline: threads of the program use files of the library, so these stand among the program's, and it may
 * close them with its own.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <linux/close_range.h>
#include <linux/futex.h>
#include <linux/userfaultfd.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "fault.h"

struct kept {
    int file;
    uint32_t *until;
    sem_t ready;
};

static void *keep(void *argument)
{
    struct kept *kept = argument;
    int file = kept->file;
    uint32_t *until = kept->until;
    int apart = syscall(SYS_close_range, file + 1, ~0u, CLOSE_RANGE_UNSHARE) == 0;
    if (apart && file > 0) syscall(SYS_close_range, 0, file - 1, 0);
    sem_post(&kept->ready);
    while (apart && !__atomic_load_n(until, __ATOMIC_SEQ_CST))
        syscall(SYS_futex, until, FUTEX_WAIT_PRIVATE, 0, NULL, NULL, 0);
    return NULL;
}

/*
 * Keeps a userfaultfd open where the program can't close it, until a word isn't 0 and woken: after its last close the
 * kernel would give zeros for evicted pages. Returns 0, or an error number.
 */
int rum_keep_open(int file, uint32_t *until)
{
    struct kept kept = {.file = file, .until = until};
    pthread_t thread;
    sem_init(&kept.ready, 0, 0);
    int error = pthread_create(&thread, NULL, keep, &kept);
    if (error != 0) return error;
    pthread_detach(thread);
    while (sem_wait(&kept.ready) != 0) {}
    return 0;
}

/*
 * Ends the process if the userfaultfd is closed, or something else by now: nothing may be written there. (A range of no
 * bytes wakes nobody, and is refused by every userfaultfd in the same way.)
 */
void rum_check_file(int userfaultfd)
{
    static const char words[] = "rum: the program closed the library's file descriptors, so its remote memory is no "
                                "longer accessible. That is supported with RUM_FAULT=handler, but not with inline\n";
    struct uffdio_range none = {0, 0};
    if (ioctl(userfaultfd, UFFDIO_WAKE, &none) == 0 || errno == EINVAL) return;
    if (write(STDERR_FILENO, words, sizeof words - 1) >= 0 || errno != 0) abort();
}
