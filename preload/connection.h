/* The socket to the job's pager. Results are those of kernel.h. */
#ifndef RUM_PRELOAD_CONNECTION_H
#define RUM_PRELOAD_CONNECTION_H

#include "protocol.h"

/* The descriptor under which a new pager finds its listening socket. */
enum { LISTENER = 3 };

/* Connects to the pager for this job and user, and starts it if there is none. */
int connection_open(void);

/* Connects to the same pager again, whoever the user is by now. */
int connection_reopen(void);

long connection_send(int socket, uint32_t kind, uint64_t argument, const int *files, int count);

/* Returns 0 if the pager has exited. */
int connection_receive(int socket, struct reply *reply);

/* If the job has a pager: waits until it has made room for so much memory that it does not page. */
void connection_claim(uint64_t bytes);

#endif
