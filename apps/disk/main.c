/*
 * rum-nbd: the NBD server that "rum disk" and "rum swap" become, after they have validated these arguments. It is
 * written in C because a swap server must run in locked memory, without a JIT compiler.
 *
 *   rum-nbd serve NAME BYTES FLAGS (PATH | ADDRESS PORT)
 *   rum-nbd accept NAME
 *   rum-nbd swap-on BYTES FLAGS PRIORITY
 *   rum-nbd swap-off
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "device.h"
#include "server.h"
#include "swap.h"
#include "system.h"

static uint64_t number(const char *text) { return strtoull(text, NULL, 10); }

static void accept_disk(const char *name)
{
    printf(device_accept(name) ? "Accepted the present contents of %s. Check its file system before you mount it.\n"
                               : "The disk %s has lost nothing; there is nothing to accept.\n",
           name);
    rum_end();
}

int main(int count, char **words)
{
    const char *verb = count > 1 ? words[1] : "";
    signal(SIGPIPE, SIG_IGN);
    if (strcmp(verb, "serve") == 0 && (count == 6 || count == 7))
        serve_disk(words[2], number(words[3]), (unsigned)number(words[4]), words[5], words[6]);
    else if (strcmp(verb, "accept") == 0 && count == 3)
        accept_disk(words[2]);
    else if (strcmp(verb, "swap-on") == 0 && count == 5)
        swap_on(number(words[2]), (unsigned)number(words[3]), (int)number(words[4]));
    else if (strcmp(verb, "swap-off") == 0 && count == 2)
        swap_off();
    else
        fail("rum-nbd is internal; see 'rum disk --help' and 'rum swap --help'");
    return 0;
}
