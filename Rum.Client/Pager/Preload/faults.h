/* The process's userfaultfd. Results are those of kernel.h. */
#ifndef RUM_PRELOAD_FAULTS_H
#define RUM_PRELOAD_FAULTS_H

#include <stdint.h>

/* Opens one that also reports the faults of system calls, unless user_mode. */
int faults_open(int user_mode);

/*
 * Opens one that reports unmapping, remapping and discarding too. *moves: whether the kernel has UFFDIO_MOVE. *marks:
 * whether protecting an absent page leaves a marker.
 */
int faults_open_following(int user_mode, int *moves, int *marks);

long faults_register(int file, uint64_t start, uint64_t bytes, int protectable);
long faults_unregister(int file, uint64_t start, uint64_t bytes);
long faults_protect(int file, uint64_t start, uint64_t bytes, int on);

/* Whether a range of private anonymous memory lies within one registered mapping. Returns 0, or an error. */
long faults_check(int file, uint64_t start, uint64_t bytes);

/* Returns the bytes that were moved, if there were any. */
long faults_move(int file, uint64_t to, uint64_t from, uint64_t bytes);

/* Ends the sharing of pages with a fork. It never waits for the pager, also if the program has just moved them away. */
void faults_unshare(uint64_t start, uint64_t bytes);

#endif
