import Testing

@testable import ConsulClient

@Test func renewalsWaitNoLongerThanTheSessionMayLive() async throws {
  struct NoResponse: Error {}
  let transport = RecordingTransport { request in
    guard request.path.contains("/session/create") else { throw NoResponse() }
    return .json(#"{"ID": "s"}"#)
  }
  var settings = Sessions.Settings()
  settings.ttl = .seconds(60)
  let keeper = try await SessionKeeper(client: ConsulClient(transport), settings: settings, options: QueryOptions()) {
    _ in
  }
  await keeper.waitUntilLost()

  let timeouts = try transport.sent.dropFirst().map { try #require($0.timeout) }
  #expect(timeouts.first == .seconds(30))
  // Each retry follows a pause of one second.
  #expect(timeouts.enumerated().allSatisfy { $1 <= .seconds(max(30 - $0, 1)) })
}
