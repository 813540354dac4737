/*
 * Tickets bound the memory of the processes that have not joined the pager. A job has as many units of settings.small
 * as fit into an eighth of its limit. A ticket locks a byte of /dev/zero for each unit, and a mapping keeps that lock
 * alive. So it needs no pager and no descriptor, and the kernel returns it at exit and exec.
 */
#ifndef RUM_PRELOAD_TICKET_H
#define RUM_PRELOAD_TICKET_H

#include <stdint.h>

/* Where tickets cannot be counted, a request for one unit gets TICKET_UNCOUNTED. */
enum { TICKET_NONE, TICKET_UNCOUNTED };

/* A child inherits the new ticket until ticket_keep is called. */
long ticket_take(uint64_t units);
void ticket_keep(long ticket);
void ticket_return(long ticket);

/* What all of a job's tickets allow together. */
uint64_t ticket_bytes(void);

#endif
