// The executable's own file. A signal handler may call these functions.
#pragma once
#include <stddef.h>
#include <stdint.h>

typedef struct {
  const unsigned char *start;
  size_t size;
} bytes;

/// The address at which the executable is loaded.
uintptr_t image_start(void);

/// Empty if the linker wrote none.
bytes image_build_id(void);

/// Unpacks the table of function names that packaging/install has added. Empty if the file has none or cannot be read.
bytes load_function_names(void);
void unload_function_names(bytes table);

/// The name of the function that contains an offset from `image_start`; empty if the table has none.
bytes function_name(bytes table, uintptr_t offset);
