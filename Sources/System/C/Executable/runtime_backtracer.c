// Before `main`, Swift's runtime looks for the helper of its own crash reports. In a static binary it does so through
// /proc/self/exe, and aborts without that link, unless a variable of the environment gives it a path.
#define _GNU_SOURCE
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

#include "ProconsulExecutable.h"

static char **original;

// With this priority it runs before the constructors of the runtime.
__attribute__((constructor(101))) static void turn_off_runtime_backtracer(void) {
  // The address of the dynamic linker.
  if (getauxval(AT_BASE) != 0) return;
  size_t count = 0;
  while (environ[count]) count++;
  char **changed = calloc(count + 2, sizeof *changed);
  if (!changed) return;
  static const char name[] = "SWIFT_BACKTRACE=";
  char **next = changed;
  *next++ = "SWIFT_BACKTRACE=enable=no,swift-backtrace=/nonexistent";
  for (char **entry = environ; *entry; entry++) {
    if (strncmp(*entry, name, strlen(name)) != 0) *next++ = *entry;
  }
  original = environ;
  environ = changed;
}

void proconsul_restore_environment(void) {
  if (original) environ = original;
}
