import Model
import ProconsulBaseSubjects
import ProconsulKernel
import ProconsulStore

/// A machine that requests a grant, with the facts that the receiving server has established about it.
struct Applicant: Record {
  /// The machine's record, without the fields that admission fills in.
  var machine = Machine()
  /// The IP address from which the machine connected.
  var address = ""
  var joinSecretHash = ""
  /// Whether the applicant presented a certificate for this same machine. If so, it enrolled after the backup from
  /// which the servers were restored.
  var isCertified = false
  /// Whether the applicant is the server that sends the request. That server already has the whole state.
  var isSender = false

  static let schema = Schema<Applicant>("Applicant") {
    $0.field("Machine", \.machine)
    $0.field("Address", \.address)
    $0.field("JoinSecretHash", \.joinSecretHash)
    $0.field("Certified", \.isCertified)
    $0.field("Sender", \.isSender)
  }
}

/// The decision whether a machine gets a grant. It performs no I/O.
enum Admission: Equatable {
  /// The machine is already enrolled.
  case known(Machine)
  /// The machine becomes enrolled. This counts as a use of the token, and expels the previous holder of the machine's
  /// name.
  case admitted(token: JoinTokenRecord?, replacing: Machine?)
  case refused(EnrollmentRefusal)

  private static let imageAdvice =
    "Start a copy with an empty data directory. To prepare a machine image, stop the agent and empty its data directory "
    + "before you save the image"

  /// - Parameter isAlive: whether gossip reports a machine as alive.
  init(_ applicant: Applicant, _ state: StateSnapshot, now: Timestamp, isAlive: (Machine) -> Bool) {
    let machine = applicant.machine
    if state.isExpelled(machine) {
      self = .refused(
        .init(.expelled, "this machine was expelled from the datacenter, or another machine has replaced it"))
      return
    }
    let holder = state.machine(machine.node, in: machine.scope)
    if let holder, holder.secretHash == machine.secretHash, holder.isServer == machine.isServer {
      if holder.nodeID != machine.nodeID, isAlive(holder) {
        self = .refused(.init(.later, "an agent with another node ID has these credentials. \(Self.imageAdvice)"))
        return
      }
      let orphaned = EnrollmentRefusal(
        .denied, "the partition \(holder.partition) was deleted after this machine had joined it")
      self = holder.partitionID == state.partitionID(of: holder.scope) ? .known(holder) : .refused(orphaned)
      return
    }
    do throws(EnrollmentRefusal) {
      let needsToken = !applicant.isSender && !applicant.isCertified
      let token = needsToken ? try Self.token(of: applicant, state, now: now) : nil
      try Self.checkPlace(of: machine, state)
      if needsToken { try Self.checkNodeID(of: applicant, state, isAlive: isAlive) }
      if let holder, holder.partitionID == state.partitionID(of: holder.scope) {
        try Self.checkReplacing(holder, by: machine, isAlive: isAlive)
      } else if !machine.isServer {
        try Self.checkCatalog(applicant, token, state)
      }
      self = .admitted(token: token, replacing: holder)
    } catch {
      self = .refused(error)
    }
  }

  /// Reveals nothing about the datacenter until the token's secret has been verified.
  private static func token(of applicant: Applicant, _ state: StateSnapshot, now: Timestamp) throws(EnrollmentRefusal)
    -> JoinTokenRecord
  {
    let machine = applicant.machine
    if machine.joinTokenID.isEmpty {
      throw .init(.denied, "the servers do not know this machine, and it has no join token")
    }
    guard let token = state.joinToken(id: machine.joinTokenID), token.secretHash == applicant.joinSecretHash else {
      throw .init(.unknownToken, "the servers do not know this join token")
    }
    let advice = "create another with `consul operator join-token create\(machine.isServer ? " -server" : "")`"
    switch token.status(at: now) {
    case .valid: break
    case .revoked: throw .init(.denied, "the join token \(token.id) was revoked: \(advice)")
    case .expired: throw .init(.denied, "the join token \(token.id) expired at \(token.expiresAt): \(advice)")
    case .usedUp:
      throw .init(.denied, "the join token \(token.id) has no uses left (it had \(token.usesMax)): \(advice)")
    }
    if machine.isServer, !token.isServer {
      throw .init(
        .denied, "the join token \(token.id) is for client agents, and cannot enroll a server: \(advice)")
    }
    if !machine.isServer, token.isServer {
      throw .init(.denied, "the join token \(token.id) is for servers: add -server, or \(advice)")
    }
    if !token.node.isEmpty, !token.node.isSameName(as: machine.node) {
      throw .init(.denied, "the join token \(token.id) is only for the node \(token.node), not for \(machine.node)")
    }
    let scope = Scope(partition: token.partition)
    guard scope == machine.scope else {
      throw .init(
        .denied,
        "the join token \(token.id) is only for the partition \(scope.partition), not for \(machine.scope.partition)")
    }
    return token
  }

  private static func checkPlace(of machine: Machine, _ state: StateSnapshot) throws(EnrollmentRefusal) {
    if let problem = Machine.problem(withName: machine.node) { throw .init(.denied, problem) }
    guard Identifier.isValid(machine.nodeID) else { throw .init(.denied, "the node ID is not a UUID") }
    guard machine.scope.isDefault || (!machine.isServer && state.tables.isWritable(machine.scope)) else {
      throw .init(.denied, "there is no partition \(machine.scope.partition.goQuoted) that this agent could join")
    }
  }

  /// The copy of a machine would otherwise expel the original, or occupy a name that it can never use.
  private static func checkNodeID(of applicant: Applicant, _ state: StateSnapshot, isAlive: (Machine) -> Bool)
    throws(EnrollmentRefusal)
  {
    let machine = applicant.machine
    guard let node = state.in(machine.scope).node(id: machine.nodeID)?.value, node.address != applicant.address,
      let original = state.machine(node.node, in: machine.scope), original.nodeID.isSameName(as: machine.nodeID),
      isAlive(original)
    else { return }
    throw .init(
      .denied,
      "this machine is a copy of \(node.node) at \(node.address), which is running with the same node ID. \(imageAdvice)"
    )
  }

  /// A server has full control anyway, so it may take the place of a server that has lost its disk.
  private static func checkReplacing(_ holder: Machine, by machine: Machine, isAlive: (Machine) -> Bool)
    throws(EnrollmentRefusal)
  {
    if machine.isServer, holder.nodeID == machine.nodeID { return }
    if holder.isServer, !machine.isServer {
      throw .init(.denied, "a server is enrolled as \(holder.node): choose another node name")
    }
    if holder.isEphemeral {
      throw .init(
        .later,
        "an ephemeral machine is enrolled as \(holder.node): the name is free once that machine has left, or has been gone "
          + "for \(holder.forgetAfter)")
    }
    guard machine.isServer, holder.isServer else {
      let partition = holder.scope.isDefault ? "" : "-partition=\(holder.scope.partition) "
      throw .init(
        .denied,
        "another machine is enrolled as \(holder.node): choose another node name, or release the name with "
          + "`consul operator enrollment expel \(partition)\(holder.node)`; add -keep-keys if that machine has lost its disk"
      )
    }
    if isAlive(holder) {
      throw .init(
        .later, "the server \(holder.node) is still alive; this machine can replace it only after it has failed")
    }
  }

  /// Protects the name of a catalog node that is not enrolled. Node IDs are public, so the node's own agent is also
  /// identified by its address.
  private static func checkCatalog(_ applicant: Applicant, _ token: JoinTokenRecord?, _ state: StateSnapshot)
    throws(EnrollmentRefusal)
  {
    let machine = applicant.machine
    let catalog = state.in(machine.scope)
    guard let node = catalog.node(named: machine.node)?.value else { return }
    let isKnown = node.address == applicant.address || applicant.isCertified || token?.node.isEmpty == false
    if isKnown, node.id.isSameName(as: machine.nodeID), catalog.service("consul", node: node.node) == nil { return }
    // A restore, or the brief return of a forgotten machine, leaves a node behind until gossip has reaped it.
    if token?.isEphemeral == true, catalog.hasAgent(node), catalog.service("consul", node: node.node) == nil {
      throw .init(
        .later, "the catalog still has another agent called \(node.node): the name is free once its node is removed")
    }
    throw .init(
      .denied,
      "the catalog has another node called \(node.node): choose another node name. The agent of that node needs its own node "
        + "ID to enroll, and has to connect from the node's address or have a join token with -node")
  }
}
