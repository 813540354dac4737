/* Runtimes such as OpenMP bind each thread to one CPU, which the mover and the pager must not inherit. */
#ifndef RUM_PRELOAD_CPUS_H
#define RUM_PRELOAD_CPUS_H

/* Notes the CPUs that the process was given. The first call counts. */
void cpus_remember(void);

/* Lets the calling thread use those CPUs, and the ones that another process has now; 0 stands for the caller. */
void cpus_widen(int other);

#endif
