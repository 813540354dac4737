#include "report.h"

#include <string.h>
#include <sys/uio.h>

#include "kernel.h"

void report(int file, const char *what, const char *why)
{
    const char *texts[] = {"rum: ", what, why, "\n"};
    struct iovec parts[4];
    for (int i = 0; i < 4; i++) parts[i] = (struct iovec){(void *)texts[i], strlen(texts[i])};
    KERNEL(writev, file, parts, 4);
}
