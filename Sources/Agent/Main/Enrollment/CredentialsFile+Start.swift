import Logging
import Model
import ProconsulAgentConfiguration
import ProconsulEnrollment
import ProconsulTelemetry

extension CredentialsFile {
  /// Returns this machine's credentials. If it has none yet, `-init` creates a datacenter, or a join token is used to
  /// enroll, which waits for the servers.
  ///
  /// - Parameter loader: receives the settings that are derived from the credentials.
  static func obtain(for configuration: RuntimeConfiguration, _ loader: inout ConfigurationLoader) async throws
    -> CredentialsFile
  {
    let options = configuration.enrollment
    let logger = LogOutput.logger("agent.enrollment")
    let file = try CredentialsFile(at: options.path)
    try file.requireCredentialsIfLost(configuration)
    if let held = file.current, held.grant != nil {
      try held.restoreNodeID(configuration)
      if held.isExpelled {
        try await file.joinAgain(held, configuration, loader)
      } else if await held.isForgotten(asking: loader) {
        guard options.hasJoinToken else { throw AgentError.configuration(MachineCredentials.forgottenNotice) }
        logger.info("the servers have forgotten this ephemeral machine, so it enrolls again")
        try await FirstJoin(ConfiguredToken(options), loader).run(storingIn: file)
      } else {
        explainUnusedOptions(options, held, logger)
        if held.isServer, held.founding == nil, held.foundingToken == nil, !DataDirectory.hasServerState(configuration)
        {
          logger.warning(
            """
            this server has no Raft state, and waits for the other servers to send it. If there are none, recover the datacenter \
            from a snapshot with -init -restore, in another data directory
            """)
        }
      }
    } else if options.createsDatacenter {
      try await file.write(await FirstServer.credentials(configuration, loader, logger))
    } else if options.hasJoinToken {
      try await FirstJoin(ConfiguredToken(options), loader).run(storingIn: file)
    } else if let source = options.blankJoinTokenSource {
      throw ConfiguredToken.blank(source)
    }
    guard let held = file.current, held.grant != nil else { return file }
    guard !configuration.autoEncrypt.tls, !configuration.autoConfig.enabled else {
      throw AgentError.configuration(
        """
        this agent is enrolled, and gets its certificate from enrollment: remove auto_encrypt.tls and \
        auto_config.enabled
        """)
    }
    try file.mark()
    loader.automatic = held.values
    if let difference = held.difference(from: try loader.load().configuration) {
      throw AgentError.configuration(
        """
        this machine is enrolled as \(difference), but its configuration says otherwise. If this machine is a copy of \
        \(held.node), start it with an empty data directory and a join token; to prepare a machine image, stop the agent \
        and empty its data directory before you save the image. If it is the original, correct the configuration, or \
        expel it with `consul operator enrollment expel \(held.node)` and enroll it again with an empty data directory
        """
      )
    }
    return file
  }

  /// A machine that has lost its credentials is allowed to enroll again, unless it still has the state of a server.
  private func requireCredentialsIfLost(_ configuration: RuntimeConfiguration) throws(AgentError) {
    guard isLost, let path else { return }
    let options = configuration.enrollment
    let problem = "this machine was enrolled, but \(path) is missing, and the agent would run without TLS and ACLs. "
    if DataDirectory.hasServerState(configuration) {
      throw .configuration(
        problem
          + """
          If this is the only server, keep the data directory, and follow "Lost files" on the Enrollment page of \
          the manual. Otherwise, start with a new join token and an empty data directory
          """)
    }
    guard options.hasJoinToken || options.createsDatacenter else {
      throw .configuration(problem + "Expel the machine, and start it with a new join token")
    }
  }

  /// Enrolls an expelled machine again. Its previous join token is not accepted, so that a restart cannot undo an
  /// expulsion.
  private func joinAgain(
    _ held: MachineCredentials, _ configuration: RuntimeConfiguration, _ loader: ConfigurationLoader
  )
    async throws
  {
    let options = configuration.enrollment
    guard !held.isServer, options.hasJoinToken, case let token = try ConfiguredToken(options),
      token.join.id != held.joinTokenID
    else {
      throw AgentError.configuration(held.expulsionNotice)
    }
    try await FirstJoin(token, loader).run(storingIn: self)
  }

  private static func explainUnusedOptions(
    _ options: RuntimeConfiguration.Enrollment, _ held: MachineCredentials, _ logger: Logger
  ) {
    if !options.backup.isEmpty, held.founding?.backup.isEmpty != false {
      logger.warning(
        "not restoring a snapshot, because the data directory is in use already: -restore needs an empty one")
    }
    guard let token = try? ConfiguredToken(options).join, token.id != held.joinTokenID else { return }
    guard token.pinned(among: held.grant?.authorities ?? []).isEmpty else {
      return logger.info("not using the join token, because this machine is enrolled already")
    }
    logger.warning(
      """
      not using the join token, which names another CA, because this machine is enrolled already. To move it to another \
      datacenter, start it with an empty data directory
      """)
  }
}

extension MachineCredentials {
  /// Gives a machine that has lost its node ID the one that belongs to its credentials, so that a copy without `node-id`
  /// is recognized too. A server without its Raft state needs a new ID, because it has forgotten its votes.
  fileprivate func restoreNodeID(_ configuration: RuntimeConfiguration) throws(AgentError) {
    let path = "\(configuration.dataDirectory)/node-id"
    guard !nodeID.isEmpty, !isServer || DataDirectory.hasServerState(configuration), try SmallFile.read(path) == nil
    else { return }
    try SmallFile.replace(path, with: nodeID)
  }

  var expulsionNotice: String {
    "this machine was expelled from the datacenter, or another has taken its place. To bring it back, start it with a new join "
      + (isServer ? "token and an empty data directory" : "token")
  }
}
