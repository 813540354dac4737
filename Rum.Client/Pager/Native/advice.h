/* madvise on remote memory. */
#ifndef RUM_NATIVE_ADVICE_H
#define RUM_NATIVE_ADVICE_H

/* Before the first remote memory exists: makes the C library's madvise lead to this library, if that is permitted. */
void rum_advice_redirect(void);

#endif
