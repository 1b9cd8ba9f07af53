#include <ares.h>

// The microseconds until the next question of the channel times out; -1 if it has none. Swift shows the fields of `timeval` only
// to modules that import the C library.
static inline long long proconsul_ares_time_left(ares_channel channel) {
  struct timeval time;
  return ares_timeout(channel, 0, &time) ? time.tv_sec * 1000000LL + time.tv_usec : -1;
}
