/* A thread that ends by exit(2) ends its process only if it is the last one, and the mover must not prevent that. */
#ifndef RUM_PRELOAD_LAST_THREAD_H
#define RUM_PRELOAD_LAST_THREAD_H

/* Ends the process with the status of its first thread, if only the caller is left. stat: its /proc/self/stat. */
void last_thread_exit_if_alone(int stat);

#endif
