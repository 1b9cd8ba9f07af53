import ProconsulSystem
import Basics
import ConsulClient
import Logging
import Model
import NIOPosix
import ProconsulHTTPServer
import Synchronization

/// Contends for a lock, saves snapshots while it holds it, and keeps its service and checks current.
final class SnapshotAgent: Sendable {
  private static let reportInterval = Duration.seconds(10)
  /// Time for another instance to take the lock, or for an agent to come back.
  private static let pause = Duration.seconds(5)
  private static let retryDelayMax = Duration.seconds(60)

  private let backup: Backup
  private let serviceID: String
  private let status = Mutex(BackupStatus())
  /// Asks for a report.
  private let reports = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

  private var client: ConsulClient { backup.client }
  private var schedule: SnapshotAgentSettings.Schedule { backup.schedule }
  private var logger: Logger { backup.logger }

  init(_ backup: Backup) {
    self.backup = backup
    serviceID = "\(backup.schedule.service):\(Identifier.random())"
  }

  /// Runs until the task is cancelled.
  func run(metricsAddress: String) async throws {
    let metrics = metricsAddress.isEmpty ? nil : try await serveMetrics(at: metricsAddress)
    logger.info("Snapshot agent running")
    await withTaskGroup(of: Void.self) { tasks in
      tasks.addTask { await self.keepReporting() }
      tasks.addTask {
        repeat { self.reports.continuation.yield() } while (try? await Task.sleep(for: Self.reportInterval)) != nil
      }
      repeat { await contend() } while (try? await Task.sleep(for: Self.pause)) != nil
    }
    await Task { try? await client.agent.deregister(service: serviceID) }.value
    await metrics?.stop()
    logger.info("Snapshot agent stopped")
  }

  private func change(_ change: (inout BackupStatus) -> Void) {
    status.withLock { change(&$0) }
    reports.continuation.yield()
  }

  // MARK: Saving

  private func contend() async {
    var settings = ExclusionSettings()
    settings.sessionName = "Consul Snapshot Agent"
    settings.monitorRetries = 5
    // Waiting for some time without an error shows that the problem is over.
    if status.withLock({ $0.lockProblem != nil }) { settings.patience = Self.pause }
    let lock = DistributedLock(client: client, key: schedule.lockKey, settings: settings)
    logger.info("Waiting to obtain leadership")
    do {
      let isHeld = try await lock.acquire()
      change { $0.lockProblem = nil }
      guard isHeld else { return }
    } catch {
      if Task.isCancelled { return }
      let problem = "Error obtaining the lock \(schedule.lockKey): \(describe(error))"
      logger.error("\(problem)")
      return change { $0.lockProblem = problem }
    }
    logger.info("Obtained leadership")
    await withTaskGroup(of: Void.self) { tasks in
      tasks.addTask { await lock.waitUntilLost() }
      tasks.addTask { await self.lead() }
      await tasks.next()
      tasks.cancelAll()
    }
    change { $0.leadingSince = nil }
    await Task { try? await lock.release() }.value
    logger.info("Gave up leadership")
  }

  /// Returns after too many failures in a row.
  private func lead() async {
    let newest = await backup.newest()
    change {
      $0.leadingSince = WallClock.now()
      $0.newest = newest ?? $0.newest
    }
    var delay = status.withLock {
      $0.problem == nil ? $0.delay(interval: schedule.interval, now: WallClock.now()) : .zero
    }
    var failures = 0
    while failures < schedule.maxFailures, (try? await Task.sleep(for: delay)) != nil {
      do {
        let saved = try await backup.save()
        change {
          $0.saved = saved
          $0.newest = saved.id
          $0.problem = nil
        }
        failures = 0
        await drillIfDue()
        delay = status.withLock { $0.delay(interval: schedule.interval, now: WallClock.now()) }
      } catch {
        if Task.isCancelled { return }
        logger.error("\(describe(error))")
        change {
          $0.problem = describe(error)
          $0.failures += 1
        }
        failures += 1
        delay = min(schedule.interval.duration, Self.retryDelayMax)
      }
    }
  }

  /// Runs a drill if one is due. Drills run between snapshots, so that retention cannot delete the archive that is
  /// being read.
  private func drillIfDue() async {
    guard status.withLock({ $0.isDrillDue(interval: schedule.drillInterval, now: WallClock.now()) }) else { return }
    do {
      let output = try await backup.drill()
      change {
        $0.drill = (.passing, output)
        $0.drillPassedAt = WallClock.now()
      }
    } catch {
      if Task.isCancelled { return }
      logger.error("The drill has failed: \(describe(error))")
      change {
        $0.drill = (.critical, describe(error))
        $0.drillFailures += 1
      }
    }
  }

  // MARK: Reporting

  private func keepReporting() async {
    // The ids of the checks in the service's current registration.
    var registered: [String] = []
    for await _ in reports.stream {
      let checks = status.withLock { status in
        let now = WallClock.now()
        status.correctTimes(now: now)
        return status.checks(interval: schedule.interval, now: now)
      }
      do {
        if registered != checks.map(\.id) { try await client.agent.register(service(with: checks)) }
        registered = checks.map(\.id)
        for check in checks {
          try await client.agent.update(check: "\(serviceID):\(check.id)", to: check.status, output: check.output)
        }
      } catch {
        registered = []
        if !Task.isCancelled {
          logger.warning("failed to update the checks", metadata: ["error": "\(describe(error))"])
        }
      }
    }
  }

  private func service(with checks: [BackupStatus.Check]) -> ServiceDefinition {
    checkInvariant(checks.first?.id == "alive", "the first check must be the one that deregisters a dead instance")
    var service = ServiceDefinition()
    service.id = serviceID
    service.name = schedule.service
    service.checks = checks.map { reported in
      var check = CheckType()
      check.checkID = "\(serviceID):\(reported.id)"
      check.name = reported.name
      check.status = reported.status.rawValue
      check.ttl = GoDuration(Self.reportInterval * 3)
      return check
    }
    service.checks[0].deregisterCriticalServiceAfter = schedule.deregisterAfter
    return service
  }

  private func serveMetrics(at text: String) async throws -> HTTPServer.Listening {
    guard let address = HostAndPort(text), let port = address.portNumber(or: nil) else {
      throw CommandFailure("-metrics-addr must be host:port, not \(text.goQuoted)")
    }
    let server = HTTPServer(group: MultiThreadedEventLoopGroup.singleton) { _ in self }
    do {
      return try await server.start([
        HTTPListener(.tcp(host: address.host.isEmpty ? "0.0.0.0" : address.host, port: port))
      ])
    } catch {
      throw CommandFailure("Error listening at \(text): \((error as? HTTPListenError)?.cause ?? error)")
    }
  }
}

extension SnapshotAgent: RequestHandler {
  func receive(_ request: IncomingRequest, _ response: ResponseWriter) -> NextStep {
    let isFound = request.path == "/metrics"
    response.send(isFound ? .ok : .notFound, text: isFound ? status.withLock { $0.metrics } : "") {
      $0.write("Content-Type", "text/plain; version=0.0.4")
    }
    return .respond
  }
}
