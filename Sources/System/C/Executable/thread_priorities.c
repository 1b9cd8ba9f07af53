// libdispatch gives each worker a fixed nice value, which the threads and processes that the worker starts inherit. As root,
// that undoes the operator's `nice` or `Nice=`. Any other user is refused, and gets a message in the system's log.
// The linker's `--wrap=setpriority` sends the calls here. Our own code makes none.
#include <sys/resource.h>

int __wrap_setpriority(int kind, id_t id, int value) { return 0; }
