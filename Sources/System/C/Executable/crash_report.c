// Everything but `proconsul_report_crashes` runs in a signal handler, so it takes no lock and allocates nothing. A report has
// addresses of code only, and never data, which may be a secret. packaging/symbolize reads it.
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdalign.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>
#include <unwind.h>

#include "ProconsulExecutable.h"
#include "image.h"

enum {
  threads_max = 512,
  frames_max = 64,
  // How long the other threads get to record their stacks.
  answer_milliseconds = 1000,
  // After a crash the process ends within this time, even if nobody reads standard error.
  report_seconds = 10,
  // It asks a thread for its stack. The threads of libdispatch block most other signals.
  stack_signal = SIGPROF,
};

static const int fatal_signals[] = {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGQUIT, SIGSEGV, SIGTRAP};

typedef struct {
  pid_t id;
  char name[16];
  int depth;
  uintptr_t frames[frames_max];
  atomic_bool is_recorded;
} thread_stack;

static atomic_flag is_reporting = ATOMIC_FLAG_INIT;
static atomic_bool has_crashed;
// The first is the thread that writes the report.
static thread_stack threads[threads_max];
static atomic_int thread_count;

static void wait_a_millisecond(void) { poll(NULL, 0, 1); }

// MARK: Recording stacks

static _Unwind_Reason_Code record_frame(struct _Unwind_Context *context, void *argument) {
  thread_stack *thread = argument;
  int is_interrupted = 0;
  uintptr_t address = _Unwind_GetIPInfo(context, &is_interrupted);
  // The frames above the interrupted one are those of the handler.
  if (thread->depth == 0 && !is_interrupted) return _URC_NO_REASON;
  if (address == 0 || thread->depth == frames_max) return _URC_END_OF_STACK;
  // A return address belongs to the instruction after the call, which may be on another line or in another function.
  thread->frames[thread->depth++] = is_interrupted ? address : address - 1;
  return _URC_NO_REASON;
}

static void record_own_stack(thread_stack *thread) {
  prctl(PR_GET_NAME, thread->name);
  thread->depth = 0;
  _Unwind_Backtrace(record_frame, thread);
  thread->is_recorded = true;
}

static void answer_with_stack(int number) {
  int error = errno;
  for (int index = 1; index < thread_count; index++) {
    if (threads[index].id == gettid() && !threads[index].is_recorded) record_own_stack(&threads[index]);
  }
  // No thread may go on with a state that is known to be wrong.
  while (has_crashed) pause();
  errno = error;
}

static void add_thread(pid_t id) {
  threads[thread_count].id = id;
  threads[thread_count].is_recorded = false;
  thread_count++;
}

// Only /proc lists the threads of a process.
static void ask_other_threads(void) {
  sigaction(stack_signal, &(struct sigaction){.sa_handler = answer_with_stack, .sa_flags = SA_RESTART}, NULL);
  int folder = open("/proc/self/task", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (folder < 0) return;
  alignas(struct dirent64) char entries[1024];
  for (ssize_t size; (size = getdents64(folder, entries, sizeof entries)) > 0;) {
    for (ssize_t next = 0; next < size && thread_count < threads_max;) {
      const struct dirent64 *entry = (const void *)(entries + next);
      next += entry->d_reclen;
      pid_t id = 0;
      for (const char *digit = entry->d_name; *digit >= '0' && *digit <= '9'; digit++) id = id * 10 + *digit - '0';
      if (id == 0 || id == gettid()) continue;
      add_thread(id);
      if (tgkill(getpid(), id, stack_signal) != 0) thread_count--;
    }
  }
  close(folder);
}

static void wait_for_other_threads(void) {
  int waited = 0;
  for (int index = 1; index < thread_count; index++) {
    while (!threads[index].is_recorded && waited++ < answer_milliseconds) wait_a_millisecond();
  }
}

// MARK: Writing

// Each line is one write, so that the agent's log cannot cut into it.
static struct {
  char text[512];
  size_t size;
} line;

static void add_bytes(bytes text) {
  for (size_t next = 0; next < text.size && line.size < sizeof line.text - 1; next++) line.text[line.size++] = text.start[next];
}

static void add(const char *text) { add_bytes((bytes){(const unsigned char *)text, strlen(text)}); }

static void add_number(uintptr_t number, unsigned base, int digits) {
  if (number >= base || digits > 1) add_number(number / base, base, digits - 1);
  add((char[]){"0123456789abcdef"[number % base], 0});
}

static void end_line(void) {
  line.text[line.size++] = '\n';
  while (write(STDERR_FILENO, line.text, line.size) < 0 && (errno == EINTR || errno == EAGAIN)) wait_a_millisecond();
  line.size = 0;
}

static void write_heading(int number, bool is_crash) {
  add(is_crash ? "*** Program crashed: " : "*** Stacks requested: ");
  add(sigdescr_np(number));
  add(" (SIG");
  add(sigabbrev_np(number));
  add(") ***");
  end_line();
  add("Build ID: ");
  bytes id = image_build_id();
  for (size_t next = 0; next < id.size; next++) add_number(id.start[next], 16, 2);
  end_line();
}

static void write_stack(const thread_stack *thread, bool is_culprit, bytes names) {
  end_line();
  add("Thread ");
  add_number(thread->id, 10, 1);
  if (!thread->is_recorded) {
    add(" did not answer.");
    end_line();
    return;
  }
  add(" \"");
  add(thread->name);
  add(is_culprit ? "\" crashed:" : "\":");
  end_line();
  for (int depth = 0; depth < thread->depth; depth++) {
    uintptr_t offset = thread->frames[depth] - image_start();
    bytes name = function_name(names, offset);
    add("  0x");
    add_number(offset, 16, 8);
    if (name.size > 0) add(" ");
    add_bytes(name);
    end_line();
  }
}

static void write_report(int number, bool is_crash) {
  thread_count = 0;
  add_thread(gettid());
  ask_other_threads();
  // Unwinding a damaged stack can itself end the process.
  write_heading(number, is_crash);
  record_own_stack(&threads[0]);
  wait_for_other_threads();
  bytes names = load_function_names();
  for (int index = 0; index < thread_count; index++) write_stack(&threads[index], is_crash && index == 0, names);
  unload_function_names(names);
  end_line();
  add("*** End of the report ***");
  end_line();
}

// MARK: Signals

static void restore_default(int number) {
  signal(number, SIG_DFL);
  sigset_t one;
  sigemptyset(&one);
  sigaddset(&one, number);
  pthread_sigmask(SIG_UNBLOCK, &one, NULL);
}

static void handle(int number, siginfo_t *origin, void *context) {
  int error = errno;
  bool is_from_outside = (origin->si_code == SI_USER || origin->si_code == SI_QUEUE) && origin->si_pid != getpid();
  bool is_crash = !is_from_outside || (number != SIGQUIT && number != SIGABRT);
  if (is_crash) {
    restore_default(SIGALRM);
    alarm(report_seconds);
  }
  while (atomic_flag_test_and_set(&is_reporting)) wait_a_millisecond();
  has_crashed = is_crash;
  write_report(number, is_crash);
  if (is_crash) {
    restore_default(number);
    raise(number);
    // The first process of a container is immune to signals that it sends itself.
    _exit(128 + number);
  }
  atomic_flag_clear(&is_reporting);
  errno = error;
}

void proconsul_report_crashes(void) {
  struct sigaction action = {.sa_sigaction = handle, .sa_flags = SA_SIGINFO | SA_RESTART};
  // A second signal on the same thread would wait for the report that it has interrupted.
  sigemptyset(&action.sa_mask);
  const size_t count = sizeof fatal_signals / sizeof *fatal_signals;
  for (size_t index = 0; index < count; index++) sigaddset(&action.sa_mask, fatal_signals[index]);
  for (size_t index = 0; index < count; index++) sigaction(fatal_signals[index], &action, NULL);
}
