#include "last_thread.h"

#include <string.h>
#include <sys/wait.h>

#include "kernel.h"
#include "text.h"

/* Fields of proc_pid_stat(5). The name before them may contain any letter. */
enum { STATE = 3, THREADS = 20, EXIT_CODE = 52 };

static const char *field(const char *state, int number)
{
    for (int at = STATE; at < number && *state != 0; state++) at += *state == ' ';
    return state;
}

static uint64_t number_in(const char *text) { return text_take_number(&text); }

void last_thread_exit_if_alone(int stat)
{
    char line[1280] = {0};
    KERNEL(pread64, stat, line, sizeof line - 1, 0);
    const char *name_end = strrchr(line, ')');
    if (name_end == NULL) return;
    /* The first thread stays as a zombie, and is counted, until all have ended. */
    const char *state = name_end + strlen(") ");
    if (*state != 'Z' || number_in(field(state, THREADS)) != 2) return;
    int status = (int)number_in(field(state, EXIT_CODE));
    KERNEL(exit_group, WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status));
}
