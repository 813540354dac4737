/*
 * A planted defect for LD_PRELOAD: a snapshot file gets its final name without having been synced. The silo's call of
 * fdatasync cannot be interposed, so this replaces the file by an unsynced copy.
 */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <unistd.h>

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): glibc's names are reserved. */
int rename(const char *from, const char *to)
{
    if (strstr(from, ".rumsnap") != NULL) {
        int synced = open(from, O_RDONLY);
        if (synced < 0 || unlink(from) != 0) return -1;
        int copy = open(from, O_WRONLY | O_CREAT, 0600);
        while (sendfile(copy, synced, NULL, 1 << 30) > 0) continue;
        close(synced);
        close(copy);
    }
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}
