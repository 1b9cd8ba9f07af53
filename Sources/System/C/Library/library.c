#define _GNU_SOURCE
#include "ProconsulCLibrary.h"

#include <stdlib.h>

#ifdef __GLIBC__

#include <malloc.h>
#include <sched.h>

static char **arguments;

// glibc calls constructors with the arguments of `main`.
__attribute__((constructor)) static void keep_arguments(int count, char **words) { arguments = words; }

char **proconsul_arguments(void) { return arguments; }

int proconsul_allowed_processors(void) {
  // One set has room for 1,024 processors, and Linux supports 8,192.
  cpu_set_t sets[8];
  return sched_getaffinity(0, sizeof sets, sets) == 0 ? CPU_COUNT_S(sizeof sets, sets) : 0;
}

bool proconsul_can_tune_heap(void) { return true; }

void proconsul_trim_heap(void) { malloc_trim(0); }

void proconsul_set_heap_thresholds(int trim, int map) {
  mallopt(M_TRIM_THRESHOLD, trim);
  mallopt(M_MMAP_THRESHOLD, map);
}

#else

char **proconsul_arguments(void) { return NULL; }
int proconsul_allowed_processors(void) { return 0; }
bool proconsul_can_tune_heap(void) { return false; }
void proconsul_trim_heap(void) {}
void proconsul_set_heap_thresholds(int trim, int map) {}

#endif
