#ifndef RUM_THREAD_COUNT_H
#define RUM_THREAD_COUNT_H

/* Whether the process is exiting because the last of the program's threads has ended. */
int rum_last_thread_has_ended(void);

#endif
