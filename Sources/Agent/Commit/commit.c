#include "Commit.h"

// .ci/record-commit writes it. SwiftPM skips hidden files.
#if __has_include(".recorded.h")
#include ".recorded.h"
#else
#define REVISION "unknown"
#define DATE "1970-01-01T00:00:00Z"
#endif

const char *proconsul_commit_revision(void) { return REVISION; }
const char *proconsul_commit_date(void) { return DATE; }
