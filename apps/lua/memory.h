/*
 * Lua's memory, all of it remote. Small objects, which the collector visits again and again, need no local heap: they
 * have slabs of their own, whose pages stay in the cache because they are used.
 */
#ifndef RUM_LUA_MEMORY_H
#define RUM_LUA_MEMORY_H

#include <lua.h>

/* Connects to the silos. Without one everything is local, and stderr says so. Returns 0 when a setting is wrong. */
int memory_begin(const char *program);

/* From now on it allocates for a state. */
void memory_take_over(lua_State *L);

/* Figures to stderr. */
void memory_print_stats(void);

#endif
