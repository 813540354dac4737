/* The module "rum": named segments, whose bytes outlive the script (docs/using/programs.md). */
#ifndef RUM_LUA_SEGMENTS_H
#define RUM_LUA_SEGMENTS_H

#include <lua.h>

/* Lets require find it. */
void segments_preload(lua_State *L);

#endif
