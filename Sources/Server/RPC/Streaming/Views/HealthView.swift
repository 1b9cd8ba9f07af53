import Basics
import ProconsulSystem
import Model
import NIOHPACK
import ProconsulBaseSubjects
import ProconsulGRPC
import ProconsulKernel
import ProconsulPlantedBugs

/// The instances of a service, built from a stream of events. A value without connections or readers.
struct HealthView: Sendable {
  /// Ordered by node and id.
  private(set) var instances: [ServiceInstance] = []
  /// The index of `instances`; 0 until the first snapshot is complete.
  private(set) var index: UInt64 = 0
  /// See `ReadPosition`.
  private var accessIndex: UInt64 = 0
  /// The access index of the current stream. It applies to `instances` only once the stream has replaced or changed
  /// them.
  private var accessIndexOfStream: UInt64 = 0
  /// Whether ACLs have hidden instances.
  private(set) var isFiltered = false
  /// The received part of an incomplete snapshot; nil while single events arrive.
  private var incoming: [ServiceInstance]? = []

  /// The index that the first server to be used must have reached.
  private let notBefore: UInt64

  init(notBefore: UInt64 = 0) { self.notBefore = notBefore }

  /// Whether a first snapshot has arrived.
  var isComplete: Bool { index > 0 }

  /// Whether a snapshot is about to replace the content.
  var isReplacing: Bool { incoming != nil }

  var position: ReadPosition { ReadPosition(index: index, accessIndex: accessIndex) }

  /// The index for the next subscription; 0 requests a snapshot.
  private(set) var resumeIndex: UInt64 = 0

  /// Prepares for a new subscription from `resumeIndex`.
  ///
  /// - Returns: the metadata of the subscription request.
  @discardableResult
  mutating func subscribed() -> HPACKHeaders {
    checkInvariant(resumeIndex == 0 || resumeIndex == index, "a stream resumes only at the index of the view")
    incoming = resumeIndex == 0 ? [] : nil
    var metadata = SubscribeService.metadata
    metadata.add(name: SubscribeService.accessIndexName, value: String(accessIndex))
    metadata.add(name: SubscribeService.viewIndexName, value: String(isComplete ? index : notBefore))
    return metadata
  }

  /// - Parameter metadata: the metadata of the response.
  mutating func streamBegan(_ metadata: HPACKHeaders) {
    accessIndexOfStream = SubscribeService.accessIndex(in: metadata) ?? 0
  }

  mutating func streamEnded(_ status: GRPCStatus) {
    switch status.code {
    case .aborted: requireSnapshot()
    case .permissionDenied, .unauthenticated: self = HealthView()
    default: break
    }
  }

  /// Makes the next subscription request a snapshot. The old content stays visible until then.
  mutating func requireSnapshot() { resumeIndex = 0 }

  /// Applies an event. Returns whether the visible content has changed.
  ///
  /// - Parameter share: gives an equal instance, which is stored instead of one in a snapshot. Single changes skip that:
  ///   they are few, and queries wait for them.
  mutating func receive(_ event: StreamEvent, share: (ServiceInstance) -> ServiceInstance = { $0 }) -> Bool {
    if event.newSnapshotToFollow {
      incoming = []
      return false
    }
    if event.endOfSnapshot {
      guard let all = incoming else { return false }
      instances = all
      incoming = nil
      isFiltered = event.isFiltered
      show(event.index)
      return true
    }
    if var all = incoming {
      // Moved out while it changes, so that it is not copied.
      incoming = nil
      Self.apply(event, to: &all, share)
      incoming = all
      return false
    }
    Self.apply(event, to: &instances) { $0 }
    if event.isFiltered { isFiltered = true }
    show(event.index)
    return true
  }

  private mutating func show(_ index: UInt64) {
    self.index = max(index, 1)
    resumeIndex = self.index
    accessIndex = accessIndexOfStream
  }

  private static func apply(
    _ event: StreamEvent, to instances: inout [ServiceInstance], _ share: (ServiceInstance) -> ServiceInstance
  ) {
    if let update = event.serviceHealth { apply(update, to: &instances, share) }
    // Batches are not nested.
    for event in event.batch?.events ?? [] {
      if let update = event.serviceHealth { apply(update, to: &instances, share) }
    }
  }

  private static func apply(
    _ update: ServiceHealthUpdate, to instances: inout [ServiceInstance], _ share: (ServiceInstance) -> ServiceInstance
  ) {
    guard let instance = update.scopedInstance else { return }
    let position = InstancePosition(instance)
    let index = lowerBound(of: position, in: instances)
    checkInvariant(index == 0 || InstancePosition(instances[index - 1]) < position, "earlier instances sort before it")
    let exists = index < instances.count && InstancePosition(instances[index]) == position
    if update.op == CatalogOp.deregister {
      if exists, !PlantedBug.lostStreamEvent.isActive { instances.remove(at: index) }
    } else if exists {
      instances[index] = share(instance)
    } else {
      instances.insert(share(instance), at: index)
    }
  }

  /// The first position not before `position`. Snapshots are sorted, so it is nearly always the end.
  private static func lowerBound(of position: InstancePosition, in instances: [ServiceInstance]) -> Int {
    if let last = instances.last, InstancePosition(last) < position { return instances.count }
    return instances.partitionPoint { !(InstancePosition($0) < position) }
  }
}
