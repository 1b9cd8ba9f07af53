// The parts of glibc that Swift's module Glibc leaves out. With another C library, each function reports that it has no answer.
#pragma once
#include <stdbool.h>
#include <stddef.h>

/// The arguments of `main`, ending with NULL; NULL if they are unknown. Swift's `CommandLine` finds none without /proc.
char *_Nullable *_Nullable proconsul_arguments(void);

/// How many processors this thread may run on (sched_getaffinity(2)); 0 if that is unknown.
int proconsul_allowed_processors(void);

/// Whether the next two functions have any effect.
bool proconsul_can_tune_heap(void);

/// See malloc_trim(3).
void proconsul_trim_heap(void);

/// Sets M_TRIM_THRESHOLD and M_MMAP_THRESHOLD of mallopt(3), in bytes.
void proconsul_set_heap_thresholds(int trim, int map);
