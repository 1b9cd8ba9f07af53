#if canImport(Darwin)
  import Darwin
#else
  import Glibc
#endif

/// A thread of the operating system.
package final class SystemThread: Sendable {
  /// The bits of its `pthread_t`, which is a number on Linux and a pointer on Darwin.
  private let id: UInt

  private init(_ handle: pthread_t?) { id = Self.id(of: handle) }

  /// - Parameter name: at most 15 bytes, as shown by `ps` and `top`.
  /// - Returns: nil if the system cannot create a thread; `body` is not called then.
  package static func start(name: String, _ body: sending @escaping () -> Void) -> SystemThread? {
    let box = Unmanaged.passRetained(ThreadBody(name: name, body: body))
    var attributes = pthread_attr_t()
    pthread_attr_init(&attributes)
    defer { pthread_attr_destroy(&attributes) }
    #if canImport(Darwin)
      // The nesting limits elsewhere in the code assume the stack size that Linux gives a thread.
      pthread_attr_setstacksize(&attributes, 8 << 20)
      var handle: pthread_t?
    #else
      var handle = pthread_t()
    #endif
    guard pthread_create(&handle, &attributes, { runThreadBody($0) }, box.toOpaque()) == 0 else {
      box.release()
      return nil
    }
    return SystemThread(handle)
  }

  /// Runs `body` on a new thread, or on the calling thread if no thread can be created.
  package static func detached(name: String, _ body: @escaping @Sendable () -> Void) {
    if let thread = start(name: name, body) { thread.detach() } else { body() }
  }

  /// Runs blocking work on a new thread, so that it does not delay other tasks.
  package static func run<Value: Sendable, Failure: Error>(
    name: String, _ body: @escaping @Sendable () throws(Failure) -> Value
  ) async throws(Failure) -> Value {
    let result: Result<Value, Failure> = await withCheckedContinuation { continuation in
      detached(name: name) { continuation.resume(returning: Result(catching: body)) }
    }
    return try result.get()
  }

  package var isCurrent: Bool { id == Self.currentID }

  /// Every thread must be either joined or detached exactly once.
  package func join() { pthread_join(handle, nil) }
  package func detach() { pthread_detach(handle) }

  /// An id of the calling thread, unique among the threads that exist at the same time.
  package static var currentID: UInt { id(of: pthread_self()) }

  /// The CPU time of the calling thread. Unlike elapsed time, it does not depend on how busy the machine is.
  package static var cpuTime: Duration {
    var time = timespec()
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
    return Duration(time)
  }

  package static func sleep(for duration: Duration) {
    var pause = timespec(duration)
    var rest = timespec()
    while nanosleep(&pause, &rest) != 0, errno == EINTR { pause = rest }
  }

  #if canImport(Darwin)
    private var handle: pthread_t { unsafeBitCast(id, to: pthread_t.self) }
    private static func id(of handle: pthread_t?) -> UInt { UInt(bitPattern: handle) }
  #else
    private var handle: pthread_t { id }
    private static func id(of handle: pthread_t?) -> UInt { handle ?? 0 }
  #endif
}

private final class ThreadBody {
  let name: String
  let body: () -> Void

  init(name: String, body: @escaping () -> Void) {
    self.name = name
    self.body = body
  }
}

private func runThreadBody(_ argument: UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? {
  guard let argument else { return nil }
  let body = Unmanaged<ThreadBody>.fromOpaque(argument).takeRetainedValue()
  setThreadName(body.name)
  body.body()
  return nil
}

/// Sets the thread's name where the system supports it. POSIX has no thread names.
private func setThreadName(_ name: String) {
  #if canImport(Darwin)
    pthread_setname_np(name)
  #else
    guard SystemInterface.isLinux else { return }
    let file = open("/proc/thread-self/comm", O_WRONLY | O_CLOEXEC)
    guard file >= 0 else { return }
    _ = write(file, name, name.utf8.count)
    close(file)
  #endif
}
