import ProconsulCLI

#if OWN_RESOLVER
  import ProconsulDialing
  import ProconsulNameLookup
#endif

/// The executable: everything it can do is a command of `CommandLineInterface`.
@main
enum Proconsul {
  static func main() async {
    #if OWN_RESOLVER
      HostResolver.install(NameLookup())
    #endif
    await CommandLineInterface.main()
  }
}
