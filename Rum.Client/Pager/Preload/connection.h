/* The socket to the job's pager. Results are those of kernel.h. */
#ifndef RUM_PRELOAD_CONNECTION_H
#define RUM_PRELOAD_CONNECTION_H

#include "protocol.h"

/* Connects to the pager for this job and user, and starts it if there is none. */
int connection_open(void);

/* Connects to the same pager again, whoever the user is by now. */
int connection_reopen(void);

long connection_send(int socket, uint32_t kind, uint64_t argument, const int *files, int count);

/* Returns 0 if the pager has exited. */
int connection_receive(int socket, struct reply *reply);

/* Sends one message on a connection of its own, and waits for the reply. Returns 0 if the job has no pager. */
int connection_ask(uint32_t kind, uint64_t argument, struct reply *reply);

/* Announces this process's exit. If that ends the job, it waits a bounded time for the pager to close its session. */
void connection_end(uint64_t secret);

#endif
