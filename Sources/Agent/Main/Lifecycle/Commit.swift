import ProconsulCommit

/// The commit that the program was built from. It is defined in C, so that a new commit needs only a relink.
package enum Commit {
  /// Eight hexadecimal digits, followed by `+CHANGES` if files were modified; `unknown` if `make` has not recorded it.
  package static let revision = String(cString: proconsul_commit_revision())
  /// RFC 3339. Serves as the build date, so that builds of a commit are reproducible.
  package static let date = String(cString: proconsul_commit_date())
}
