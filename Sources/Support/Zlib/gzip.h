// The system's zlib. Its streams begin with macros, which Swift cannot call.
#include <zlib.h>

// The largest window; adding 16 selects the frame of gzip.
#define GZIP_WINDOW (MAX_WBITS + 16)

static inline int gzip_deflate_init(z_streamp stream, int level) {
  return deflateInit2(stream, level, Z_DEFLATED, GZIP_WINDOW, 8, Z_DEFAULT_STRATEGY);
}

static inline int gzip_inflate_init(z_streamp stream) { return inflateInit2(stream, GZIP_WINDOW); }
