/* The tracer's work for attach.h: it has the new program map this library, and call start_static. */
#ifndef RUM_PRELOAD_INJECT_H
#define RUM_PRELOAD_INJECT_H

/* Waits for the exec of the only traced thread, and detaches. Returns NULL, or why the program runs unchanged. */
const char *inject_after_exec(void);

#endif
