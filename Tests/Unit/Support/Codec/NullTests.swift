import Model
import Testing

/// What `null` in a request means.
@Suite struct NullTests {
  private func nulls<Value: Record>(_ type: Value.Type) throws -> Value {
    let members = DynamicObject(Value.schema.fields.map { ($0.name, .null) })
    return try Value(from: .object(members), DecodingContext())
  }

  @Test func `Null leaves the default of every field alone`() throws {
    #expect(try nulls(Session.self) == Session())
    #expect(try nulls(Weights.self) == Weights())
    #expect(try nulls(Intention.self) == Intention())
    #expect(try nulls(AutopilotConfiguration.self) == AutopilotConfiguration())
    #expect(try nulls(ServiceDefinition.self) == ServiceDefinition())
  }

  @Test func `Null empties a list and leaves other values that were set before`() throws {
    var session = Session()
    session.node = "here"
    session.lockDelay = .seconds(15)
    session.nodeChecks = ["serfHealth"]
    try session.assign(
      DynamicObject([("Node", .null), ("LockDelay", .null), ("NodeChecks", .null)]), DecodingContext())
    #expect(session.node == "here")
    #expect(session.lockDelay == .seconds(15))
    #expect(session.nodeChecks.isEmpty)
  }
}
