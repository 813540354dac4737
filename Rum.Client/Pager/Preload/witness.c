#define _GNU_SOURCE
#include "witness.h"

#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/shm.h>

#include "kernel.h"
#include "report.h"

enum { OFF, READY, ARMED };

static _Atomic int state;
static long segment, address;

void witness_begin(void)
{
    segment = KERNEL(shmget, IPC_PRIVATE, PAGE, 0444);
    address = segment < 0 ? segment : KERNEL(shmat, segment, NULL, SHM_RDONLY);
    /* It lasts for as long as it is attached. */
    if (segment >= 0) KERNEL(shmctl, segment, IPC_RMID, NULL);
    state = kernel_failed(address) ? OFF : READY;
    if (state == READY) KERNEL(madvise, address, PAGE, MADV_DONTFORK);
}

void witness_arm(void)
{
    if (state != READY) return;
    state = ARMED;
    witness_resume();
}

void witness_pause(void)
{
    if (state == ARMED) KERNEL(madvise, address, PAGE, MADV_DONTFORK);
}

void witness_resume(void)
{
    if (state == ARMED) KERNEL(madvise, address, PAGE, MADV_DOFORK);
}

int witness_saw_fork(void)
{
    struct shmid_ds status = {0};
    /* In another IPC namespace, the number means another segment. */
    if (state != ARMED || KERNEL(shmctl, segment, IPC_STAT, &status) != 0 || !(status.shm_perm.mode & SHM_DEST)
        || status.shm_cpid != KERNEL(getpid, 0))
        return 0;
    return (status.shm_nattch > 1 || status.shm_dtime != 0) && atomic_exchange(&state, OFF) == ARMED;
}

void witness_report(void)
{
    if (witness_saw_fork()) report_own(WITNESS_WHAT, WITNESS_WHY);
}
