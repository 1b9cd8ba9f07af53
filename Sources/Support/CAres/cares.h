// Debian 12 has c-ares 1.18, which lacks the successors of the functions that later releases deprecate.
#define CARES_NO_DEPRECATED
#include <ares.h>

// The functions return an `int`. The statuses are macros in c-ares 1.18, and later an enum, which Swift does not compare with it.
static const int proconsul_ares_success = ARES_SUCCESS;
static const int proconsul_ares_no_data = ARES_ENODATA;
static const int proconsul_ares_not_found = ARES_ENOTFOUND;
static const int proconsul_ares_timeout = ARES_ETIMEOUT;
static const int proconsul_ares_refused = ARES_ECONNREFUSED;

// The microseconds until the next question of the channel times out; -1 if it has none. Swift shows the fields of `timeval` only
// to modules that import the C library.
static inline long long proconsul_ares_time_left(ares_channel channel) {
  struct timeval time;
  return ares_timeout(channel, 0, &time) ? time.tv_sec * 1000000LL + time.tv_usec : -1;
}
