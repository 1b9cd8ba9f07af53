// The limits on nesting assume the 8 MiB of stack that a thread usually gets. glibc takes that size from `ulimit -s`, and
// chooses 2 MiB for `unlimited` (pthread_create(3)). Pages that a thread never touches cost no memory.
#define _GNU_SOURCE
#include <pthread.h>

__attribute__((constructor)) static void size_thread_stacks(void) {
  pthread_attr_t attributes;
  if (pthread_getattr_default_np(&attributes) != 0) return;
  const size_t least = 8 << 20;
  size_t size = 0;
  pthread_attr_getstacksize(&attributes, &size);
  if (size < least && pthread_attr_setstacksize(&attributes, least) == 0) pthread_setattr_default_np(&attributes);
  pthread_attr_destroy(&attributes);
}
