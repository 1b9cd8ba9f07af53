// What the executable needs on Linux in order to be one file that runs anywhere. docs/internals/builds.md has the reasons.
#pragma once

/// Undoes a change of the environment that only Swift's runtime is meant to see. It is the first call of `main`.
void proconsul_restore_environment(void);

/// From now on, a crash writes the stacks of all threads to standard error. So do SIGQUIT and SIGABRT from another process,
/// after which the program continues.
void proconsul_report_crashes(void);
