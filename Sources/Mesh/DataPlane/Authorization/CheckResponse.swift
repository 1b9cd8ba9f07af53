import Model
import NIOCore

/// `envoy.service.auth.v3.CheckResponse`.
struct CheckResponse {
  private var code: UInt64 = 0
  private var isError = false
  private var changes = AuthorizationVerdict.Changes()
  private var denial = (status: 403, headers: [HeaderEdit](), body: ByteBuffer())

  init(_ message: ProtobufReader) throws {
    try message.forEachField { field in
      switch field.number {
      case 1: try field.message().forEachField { if $0.number == 1 { code = try $0.varint() } else { try $0.skip() } }
      case 2: try readDenial(field.message())
      case 3: try readChanges(field.message())
      default:
        if field.number == 5 { isError = true }
        try field.skip()
      }
    }
  }

  var verdict: AuthorizationVerdict {
    if code == 0 { return .allowed(changes) }
    if isError { return .failed(reason: "it reports an error with the code \(code)") }
    let head = Head(status: denial.status)
    for edit in denial.headers { edit.apply(to: head) }
    return .denied(LocalReply(head, body: denial.body))
  }

  /// `DeniedHttpResponse`.
  private mutating func readDenial(_ message: ProtobufReader) throws {
    try message.forEachField { field in
      switch field.number {
      case 1:
        try field.message().forEachField { status in
          guard status.number == 1 else { return try status.skip() }
          let code = Int(clamping: try status.varint())
          if (200...599).contains(code) { denial.status = code }
        }
      case 2: denial.headers.append(try Self.edit(field.message(), byDefault: .add))
      case 3: denial.body = ByteBuffer(bytes: try field.slice())
      default: try field.skip()
      }
    }
  }

  /// `OkHttpResponse`.
  private mutating func readChanges(_ message: ProtobufReader) throws {
    try message.forEachField { field in
      switch field.number {
      case 2: changes.request.append(try Self.edit(field.message(), byDefault: .set, appending: .appendIfPresent))
      case 5: changes.removedHeaders.append(try field.string().asciiLowercased)
      case 6: changes.response.append(try Self.edit(field.message(), byDefault: .add))
      case 7: changes.setParameters.append(try Self.pair(field.message()))
      case 8: changes.removedParameters.append(try field.string())
      default: try field.skip()
      }
    }
  }

  /// `HeaderValueOption`, in which the older `append` takes precedence over `append_action`.
  private static func edit(
    _ message: ProtobufReader, byDefault: HeaderEdit.Action, appending: HeaderEdit.Action = .add
  ) throws -> HeaderEdit {
    let actions: [UInt64: HeaderEdit.Action] = [1: .addIfAbsent, 2: .set, 3: .setIfPresent]
    var header = (name: "", value: "")
    var action = byDefault
    var appends: Bool?
    try message.forEachField { field in
      switch field.number {
      case 1: header = try pair(field.message())
      case 2:
        appends = false
        try field.message().forEachField { if $0.number == 1 { appends = try $0.varint() != 0 } else { try $0.skip() } }
      case 3: action = actions[try field.varint()] ?? byDefault
      default: try field.skip()
      }
    }
    return HeaderEdit(appends.map { $0 ? appending : .set } ?? action, header.name, header.value)
  }

  /// `HeaderValue` or `QueryParameter`.
  private static func pair(_ message: ProtobufReader) throws -> (name: String, value: String) {
    var pair = (name: "", value: "")
    try message.forEachField { field in
      switch field.number {
      case 1: pair.name = try field.string()
      case 2, 3: pair.value = String(wire: try field.slice())
      default: try field.skip()
      }
    }
    return pair
  }
}

extension ProtobufReader {
  /// - Parameter read: must consume or skip the field.
  fileprivate func forEachField(_ read: (inout ProtobufReader) throws -> Void) throws {
    var reader = self
    while try reader.next() { try read(&reader) }
  }
}
