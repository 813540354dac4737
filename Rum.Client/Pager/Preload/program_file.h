/* Tells from a program's file how this library gets into it (elf(5), execve(2)). */
#ifndef RUM_PRELOAD_PROGRAM_FILE_H
#define RUM_PRELOAD_PROGRAM_FILE_H

/* A file that cannot be read counts as DYNAMIC. For a script, its interpreter decides. */
enum program_kind { PROGRAM_NONE, PROGRAM_DYNAMIC, PROGRAM_STATIC, PROGRAM_FOREIGN, PROGRAM_PRIVILEGED };

enum program_kind program_file_kind(const char *path);

#endif
