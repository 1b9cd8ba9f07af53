// While tasks wait for a thread, libdispatch reads /proc/TID/stat of its workers once a second, and traps if it cannot open
// the file: without /proc, and when the process is out of descriptors. If only reading fails, it counts the worker as blocked.
// The linker's `--wrap=open` sends the calls of `open` here.
#define _GNU_SOURCE
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdarg.h>

int __real_open(const char *path, int flags, ...);

int __wrap_open(const char *path, int flags, ...) {
  mode_t mode = 0;
  if ((flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE) {
    va_list rest;
    va_start(rest, flags);
    mode = va_arg(rest, mode_t);
    va_end(rest);
  }
  int descriptor = __real_open(path, flags, mode);
  // Our own code always asks for O_CLOEXEC.
  if (descriptor >= 0 || flags != (O_RDONLY | O_NONBLOCK) || fnmatch("/proc/*/stat", path, FNM_PATHNAME) != 0) return descriptor;
  // No process has a descriptor with this number.
  return INT_MAX;
}
