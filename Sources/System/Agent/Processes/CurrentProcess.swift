import ProconsulCLibrary
import SystemPackage

#if canImport(Darwin)
  package import Darwin
  import MachO
#else
  // `environ` is a mutable global; this process does not change it.
  @preconcurrency import Glibc
#endif

package enum CurrentProcess {
  package static var id: Int32 { getpid() }
  package static var parentID: Int32 { getppid() }
  package static var isRoot: Bool { geteuid() == 0 }

  package static func exit(_ status: Int32) -> Never { systemExit(status) }

  package static func variable(_ name: String) -> String? { getenv(name).map { String(cString: $0) } }

  /// The environment variables, each as `NAME=value`. They need not be valid UTF-8.
  package static var environment: [[UInt8]] { strings(at: environ) }

  /// The environment by name.
  package static func variables(decoding text: (ArraySlice<UInt8>) -> String) -> [String: String] {
    environment.reduce(into: [:]) { all, entry in
      guard let equals = entry.firstIndex(of: UInt8(ascii: "=")) else { return }
      all[text(entry[..<equals])] = text(entry[(equals + 1)...])
    }
  }

  /// The name by which the program was started.
  package static var name: String? { words.first.map { String(decoding: $0, as: UTF8.self) } }

  /// The raw arguments, without the program name. `CommandLine.arguments` would alter invalid UTF-8.
  package static var arguments: [[UInt8]] { Array(words.dropFirst()) }

  private static var words: [[UInt8]] { strings(at: proconsul_arguments() ?? CommandLine.unsafeArgv) }

  /// Copies an array of C strings that ends with a null pointer.
  private static func strings(at start: UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>) -> [[UInt8]] {
    var entries: [[UInt8]] = []
    var next = start
    while let entry = next.pointee {
      entries.append(Array(UnsafeRawBufferPointer(start: entry, count: strlen(entry))))
      next += 1
    }
    return entries
  }

  /// A path that starts this program again. With /proc, it does so even after the file was replaced.
  package static var executable: String? {
    #if canImport(Darwin)
      var path = [CChar](repeating: 0, count: Int(PATH_MAX))
      var size = UInt32(path.count)
      return _NSGetExecutablePath(&path, &size) == 0 ? path.withUnsafeBytes { String(nullTerminated: $0) } : nil
    #else
      if ProcFile.isAvailable { return "/proc/self/exe" }
      guard let name else { return nil }
      if name.contains("/") { return name }
      return variable("PATH")?.split(separator: ":").map { "\($0)/\(name)" }.first(where: FileSystem.isExecutable)
    #endif
  }

  /// Throws unless the limit leaves room for so many more descriptors. Opens none.
  package static func requireFreeDescriptors(_ count: Int) throws(SystemError) {
    guard let limit = ResourceLimit.descriptors.current?.soft else { return }
    // The kernel gives out the lowest number, so the search ends soonest from the top.
    var missing = count
    for descriptor in (0..<Int32(clamping: limit)).reversed() {
      if missing == 0 { break }
      if fcntl(descriptor, F_GETFD) == -1 { missing -= 1 }
    }
    if missing > 0 { throw SystemError("open", code: .tooManyOpenFiles) }
  }

  /// Replaces this process with another program, with no signal blocked or ignored.
  ///
  /// - Parameter words: the program's name and arguments.
  package static func replace(by path: String, words: [[UInt8]]) throws(SystemError) -> Never {
    // The threads of the concurrency runtime block signals, and NIO ignores SIGPIPE.
    var none = sigset_t()
    sigemptyset(&none)
    pthread_sigmask(SIG_SETMASK, &none, nil)
    Signal.brokenPipe.restoreDefault()
    execv(path, words.map { strdup($0.map(CChar.init(truncatingIfNeeded:)) + [0]) } + [nil])
    throw .last("exec", path)
  }

  /// Returns free memory to the system; nil where the C library cannot. glibc keeps free blocks between used ones.
  package static let trimHeap: (@Sendable () -> Void)? = {
    guard SystemInterface.isLinux, proconsul_can_tune_heap() else { return nil }
    return { proconsul_trim_heap() }
  }()

  /// Sets the two thresholds of glibc's allocator to fixed values (mallopt(3)). By default they rise with the largest
  /// block ever freed, until each thread's heap may keep 64 MiB free at its end, which `trimHeap` does not return.
  package static func limitFreeHeap() {
    guard SystemInterface.isLinux else { return }
    // Each thread's heap eventually retains this much. A smaller value would make buffers of ordinary size cause system
    // calls.
    let trimThreshold: Int32 = 512 << 10
    // This is larger than the largest KV value.
    let mapThreshold: Int32 = 1 << 20
    proconsul_set_heap_thresholds(trimThreshold, mapThreshold)
  }
}

private func systemExit(_ status: Int32) -> Never { exit(status) }

/// A resource limit of this process (getrlimit(2)).
package enum ResourceLimit {
  case descriptors
  /// In bytes.
  case addressSpace

  /// The limit in force, and the highest that the process may set.
  package var current: (soft: UInt64, hard: UInt64)? {
    var limit = rlimit()
    return getrlimit(resource, &limit) == 0 ? (UInt64(limit.rlim_cur), UInt64(limit.rlim_max)) : nil
  }

  /// - Returns: whether the process now has this limit.
  package func set(soft: UInt64, hard: UInt64) -> Bool {
    var limit = rlimit(rlim_cur: rlim_t(soft), rlim_max: rlim_t(hard))
    return setrlimit(resource, &limit) == 0
  }

  #if canImport(Darwin)
    private var resource: Int32 { self == .descriptors ? RLIMIT_NOFILE : RLIMIT_AS }
  #else
    private var resource: Int32 { Int32((self == .descriptors ? RLIMIT_NOFILE : RLIMIT_AS).rawValue) }
  #endif
}
