import ProconsulCommit

/// The commit that the program was built from. It comes from C, so that a new commit costs a link and no Swift is compiled.
package enum Commit {
  /// Eight hexadecimal digits, followed by `+CHANGES` if files were modified; `unknown` if `make` has not recorded it.
  package static let revision = String(cString: proconsul_commit_revision())
  /// RFC 3339. It stands for the date of the build, so that a commit gives the same binary whenever it is built.
  package static let date = String(cString: proconsul_commit_date())
}
