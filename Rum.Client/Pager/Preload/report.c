#include "report.h"

#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "kernel.h"
#include "settings.h"
#include "text.h"

enum { TEXTS_MAX = 8, EXIT_NOT_PAGED = 1 };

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

void report_invalid(const char *variable, const char *value, const char *expected)
{
    write_texts(STDERR_FILENO, (const char *[TEXTS_MAX]){"rum: the environment variable ", variable, " is '", value,
                                                         "'; expected ", expected, "\n"});
}

void report_about(const char *program, long process, const char *what, const char *why)
{
    char id[NUMBER_BYTES];
    text_put_number(id, (uint64_t)process);
    write_texts(STDERR_FILENO, (const char *[TEXTS_MAX]){"rum: ", what, why, " (", program, ", process ", id, ")\n"});
}

void report_and_exit(const char *program, const char *why)
{
    report_about(program, KERNEL(getpid, 0), "exiting because the program cannot be paged: ", why);
    KERNEL(exit_group, EXIT_NOT_PAGED);
}

void report_own(const char *what, const char *why) { report_about(settings.name, KERNEL(getpid, 0), what, why); }
