#include "report.h"

#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "kernel.h"
#include "settings.h"

enum { TEXTS_MAX = 8 };

static void write_texts(int file, const char *const texts[TEXTS_MAX])
{
    struct iovec parts[TEXTS_MAX];
    int count = 0;
    for (; count < TEXTS_MAX && texts[count] != NULL; count++)
        parts[count] = (struct iovec){(void *)texts[count], strlen(texts[count])};
    KERNEL(writev, file, parts, count);
}

void report(int file, const char *what, const char *why)
{
    write_texts(file, (const char *[TEXTS_MAX]){"rum: ", what, why, "\n"});
}

void report_about(const char *program, const char *what, const char *why)
{
    char digits[16] = {0}, *id = digits + sizeof digits - 1;
    for (long rest = KERNEL(getpid, 0); rest > 0; rest /= 10) *--id = (char)('0' + rest % 10);
    write_texts(STDERR_FILENO, (const char *[TEXTS_MAX]){"rum: ", what, why, " (", program, ", process ", id, ")\n"});
}

void report_own(const char *what, const char *why) { report_about(settings.name, what, why); }
