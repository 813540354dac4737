/*
 * Brings this library into a static program, which has no loader to preload it. A short-lived helper process traces the
 * caller through its exec, loads the library (inject.h), and detaches before the program's first instruction. The exec
 * is the kernel's own, so its errors, /proc/self/exe and the process id are as without RUM.
 */
#ifndef RUM_PRELOAD_ATTACH_H
#define RUM_PRELOAD_ATTACH_H

/* Before the exec. Returns a handle, or 0 if the thread cannot be traced. Safe after vfork. */
long attach_begin(const char *program);

/* After an exec that failed. */
void attach_cancel(long handle);

#endif
