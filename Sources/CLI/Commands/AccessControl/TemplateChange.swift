import Model

/// The flags of `acl role update` and `acl token update` that add templated policies or replace all of them.
struct TemplateChange {
  private static let append = Flag.string(
    "append-templated-policy", "Templated policy to add; set its variables with -var.")
  private static let appendFile = Flag.string(
    "append-templated-policy-file", "File with templated policies to add, in HCL or JSON.")
  private static let replace = Flag.string(
    "replace-templated-policy", "Templated policy that replaces the existing ones; set its variables with -var.")
  private static let replaceFile = Flag.string(
    "replace-templated-policy-file", "File with templated policies that replace the existing ones, in HCL or JSON.")

  static let flags = [append.any, appendFile.any, replace.any, replaceFile.any]

  private var policies: [ACLTemplatedPolicy] = []
  private var replaces = false

  init(_ invocation: Invocation) throws {
    let given = [Self.append, Self.appendFile, Self.replace, Self.replaceFile].filter { !invocation[$0].isEmpty }
    guard let flag = given.first else { return }
    guard given.count == 1 else {
      throw CommandFailure("\(given.map { "-\($0.name)" }.joined(separator: " and ")) conflict: pass only one")
    }
    replaces = [Self.replace.name, Self.replaceFile.name].contains(flag.name)
    let isFile = [Self.appendFile.name, Self.replaceFile.name].contains(flag.name)
    policies =
      isFile
      ? try ACLFlags.templates(inFile: invocation[flag]) : [try ACLFlags.template(named: invocation[flag], invocation)]
  }

  func apply(to existing: inout [ACLTemplatedPolicy]) {
    existing = (replaces ? [] : existing) + policies
  }
}
