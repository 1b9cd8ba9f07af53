import Model
import NIOCore

/// Decoding of request bodies.
extension Request {
  /// The record in the body.
  ///
  /// - Throws: 400 with `Request decode failed: …` in the words of Go's decoder.
  package func decode<Value: Record>(
    _ type: Value.Type, _ context: DecodingContext = DecodingContext(.api, refusesUnknown: true)
  ) throws(HTTPError) -> Value {
    let value = try json()
    let record: Value = try decode(value, context)
    if !acceptsNamespaces { try Namespaces.check(body: value) }
    return record
  }

  package func decode<Value: Record>(_ value: Dynamic, _ context: DecodingContext) throws(HTTPError) -> Value {
    do throws(DecodingError) {
      return try Value(from: value, self.context(context))
    } catch {
      let text = "Request decode failed: \(error.apiText(Value.schema.name))"
      if case .unknownField(_, let name) = error, let reason = EnterpriseMesh.refusal(ofField: name) {
        throw .badRequest("\(text): \(reason)")
      }
      throw .badRequest(text)
    }
  }

  /// The context for this request's records.
  package func context(_ context: DecodingContext) -> DecodingContext {
    var context = context
    if acceptsNamespaces { context.acceptsOptInFields = true }
    return context
  }

  /// The first JSON value of the body; what follows is ignored, as a stream decoder does.
  ///
  /// - Parameter failure: the prefix of error messages.
  package func json(failure: String = "Request decode failed: ") throws(HTTPError) -> Dynamic {
    let result = body.withUnsafeReadableBytes { bytes -> Result<Dynamic, JSONError> in
      do throws(JSONError) { return .success(try Dynamic(firstJSON: bytes)) } catch { return .failure(error) }
    }
    switch result {
    case .success(.object(let members)) where acceptsNamespaces:
      // These fields have already determined `scope`, and not every record has them.
      return .object(
        DynamicObject(members.filter { !$0.key.isSameName(as: "Namespace") && !$0.key.isSameName(as: "Partition") }))
    case .success(let value): return value
    case .failure(let error): throw .badRequest(failure + streamText(error))
    }
  }

  /// Reports `EOF` for an empty body and `unexpected EOF` for a truncated value, as Go does.
  func streamText(_ error: JSONError) -> String {
    guard error == .unexpectedEnd else { return error.description }
    let isBlank = body.readableBytesView.allSatisfy { [0x20, 0x09, 0x0A, 0x0D].contains($0) }
    return isBlank ? "EOF" : "unexpected EOF"
  }
}

extension DecodingError {
  /// The message in the format of Go's JSON decoder, with a leading dot in field paths as Consul reports them.
  package func apiText(_ type: String) -> String {
    guard case .mismatch(let path, let found, let expected) = self else { return description }
    if path.isEmpty { return "json: cannot unmarshal \(found) into Go value of type \(type)" }
    return "json: cannot unmarshal \(found) into Go struct field .\(path) of type \(expected)"
  }
}
