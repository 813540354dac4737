/* Pages for ever, with a pager that loses its processor for a second whenever it stops a port. */
#include <dlfcn.h>
#include <rum.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

enum { BYTES = 32 << 20 };

/* librum_dpdk.so waits by this for DPDK's alarms. */
int sem_wait(sem_t *semaphore)
{
    char thread[16] = "";
    prctl(PR_GET_NAME, thread);
    if (strcmp(thread, "rum-pager") == 0) sleep(1);
    return ((int (*)(sem_t *))dlsym(RTLD_NEXT, "sem_wait"))(semaphore);
}

int main(void)
{
    char *memory = rum_init(NULL) == 0 ? rum_alloc(BYTES) : NULL;
    if (memory == NULL) return 2;
    for (int round = 1;; round++) {
        memset(memory, round, BYTES);
        if (round == 1) fputs("at work\n", stderr);
    }
}
