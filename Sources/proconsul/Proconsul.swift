import ProconsulCLI

#if LINUX_EXECUTABLE
  import ProconsulDialing
  import ProconsulExecutable
  import ProconsulNameLookup
  import ProconsulSystem
#endif

/// The executable: everything it can do is a command of `CommandLineInterface`.
@main
enum Proconsul {
  static func main() async {
    #if LINUX_EXECUTABLE
      proconsul_restore_environment()
      if reportsCrashes { proconsul_report_crashes() }
      HostResolver.install(NameLookup())
    #endif
    await CommandLineInterface.main()
  }

  #if LINUX_EXECUTABLE
    /// A developer's build leaves crashes to Swift's runtime, whose helper is in the toolchain.
    private static var reportsCrashes: Bool {
      #if DEBUG
        false
      #else
        CurrentProcess.variable("SWIFT_BACKTRACE")?.split(separator: ",").contains("enable=no") != true
      #endif
    }
  #endif
}
