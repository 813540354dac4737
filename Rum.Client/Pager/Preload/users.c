/* A server that gives up root loses access to userfaultfd and to its own /proc files, so it joins the pager first. */
#define _GNU_SOURCE
#include <unistd.h>

#include "growth.h"
#include "kernel.h"
#include "next.h"

static void before_becoming(uid_t user)
{
    if (user != 0 && user != (uid_t)-1 && KERNEL(geteuid, 0) == 0) growth_join();
}

EXPORT int setuid(uid_t user)
{
    NEXT(setuid);
    before_becoming(user);
    return next(user);
}

EXPORT int seteuid(uid_t user)
{
    NEXT(seteuid);
    before_becoming(user);
    return next(user);
}

EXPORT int setreuid(uid_t real, uid_t effective)
{
    NEXT(setreuid);
    before_becoming(effective);
    return next(real, effective);
}

EXPORT int setresuid(uid_t real, uid_t effective, uid_t saved)
{
    NEXT(setresuid);
    before_becoming(effective);
    return next(real, effective, saved);
}
