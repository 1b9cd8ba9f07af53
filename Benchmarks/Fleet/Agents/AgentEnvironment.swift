import Logging
import ProconsulRPC
import ProconsulServer
import TransportSecurity

/// What all simulated agents share.
struct AgentEnvironment: Sendable {
  let settings: FleetSettings
  let layout: Layout
  /// They have one certificate, but every connection has a full handshake.
  let security: OutgoingSecurity
  let changes = ChangeTracker()
  /// To standard error.
  let logger: Logger

  init(_ settings: FleetSettings, _ layout: Layout) throws {
    self.settings = settings
    self.layout = layout
    var tls = AgentTLSSettings()
    tls.internalRPC.authorityFile = settings.authorityFile
    tls.internalRPC.certificateFile = settings.certificateFile
    tls.internalRPC.keyFile = settings.keyFile
    tls.internalRPC.verifiesOutgoing = true
    tls.internalRPC.verifiesServerHostname = true
    security = OutgoingSecurity(try TransportSecurity(tls), members: MemberTable(datacenter: FleetSettings.datacenter))
    var logger = Logger(label: "agent", factory: StreamLogHandler.standardError(label:))
    logger.logLevel = .warning
    self.logger = logger
  }
}
