/*
 * rum-lua is run as the servers are. The library does the work (Pager/Programs): settings, log, web pages, name and
 * standby. Here is what is the process's own: exit codes and SIGTERM.
 */
#ifndef RUM_LUA_PROGRAM_H
#define RUM_LUA_PROGRAM_H

struct program {
    const char *help; /* the lines about the settings, if they were asked for; nothing is begun then */
    int words;        /* how many behind the program's name were settings */
    int stats;
    int is_server; /* it has a name or web pages */
};

/* Reads the settings; a server returns when it has its session and its name. Exits where that can't be. */
struct program program_begin(int count, char **words);

/* From now on SIGTERM has open segments written back before it ends the process. */
void program_watch(void);

/* No stop comes between the two, so that what is done to a segment there is stored whole or not at all. */
void program_hold(void);
void program_release(void);

#endif
