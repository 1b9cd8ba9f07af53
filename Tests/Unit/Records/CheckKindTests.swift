import Testing

@testable import Model
@testable import ProconsulCodec

private func definition(_ change: (inout CheckType) -> Void) -> CheckType {
  var definition = CheckType()
  change(&definition)
  return definition
}

@Suite struct CheckKindTests {
  @Test(
    arguments: [
      definition { _ in }, definition { $0.ttl = .seconds(-5) }, definition { $0.interval = .seconds(10) },
      definition {
        $0.dockerContainerID = "c"
        $0.interval = .seconds(1)
      },
    ])
  func withoutATargetACheckNeedsATTL(definition: CheckType) {
    #expect(
      definition.problemText
        == "the check has nothing to do; set a probe such as HTTP or TCP with an Interval, or a positive TTL")
  }

  @Test(
    arguments: [
      definition { $0.http = "http://127.0.0.1/" }, definition { $0.tcp = "127.0.0.1:1" },
      definition { $0.udp = "127.0.0.1:1" }, definition { $0.grpc = "127.0.0.1:1" },
      definition { $0.h2ping = "127.0.0.1:1" }, definition { $0.osService = "cron" },
      definition { $0.scriptArgs = ["true"] }, definition { $0.proxyHTTP = "http://127.0.0.1/" },
      definition { $0.proxyGRPC = "127.0.0.1:1" },
      definition {
        $0.tcp = "127.0.0.1:1"
        $0.interval = .seconds(-1)
      },
    ])
  func aProbeNeedsAnInterval(definition: CheckType) {
    #expect(
      definition.problemText
        == "the check has no positive Interval; set how often the agent should run it, such as \"10s\"")
    var complete = definition
    complete.interval = .seconds(1)
    #expect(complete.problemText == nil)
  }

  @Test func intervalAndTTLExcludeEachOther() {
    let both = definition {
      $0.http = "http://127.0.0.1/"
      $0.interval = .seconds(1)
      $0.ttl = .seconds(1)
    }
    #expect(
      both.problemText
        == "the check sets both Interval and TTL; use Interval for a check that the agent runs, TTL for one that "
        + "reports in")
  }

  @Test func limitsAreChecked() {
    let ttl = definition { $0.ttl = .seconds(10) }
    var negative = ttl
    negative.outputMaxSize = -1
    #expect(negative.problemText == "OutputMaxSize is negative; set a size in bytes, or omit it for the default")
    var swapped = ttl
    swapped.failuresBeforeWarning = 5
    swapped.failuresBeforeCritical = 2
    #expect(
      swapped.problemText
        == "FailuresBeforeWarning exceeds FailuresBeforeCritical, so the check would never warn; lower the former "
        + "or raise the latter")
    var odd = ttl
    odd.successBeforePassing = -1
    #expect(odd.problemText == nil)
  }

  @Test(
    arguments: [
      (definition { $0.ttl = .seconds(1) }, CheckKind.ttl, "ttl"),
      (definition { $0.http = "http://h/" }, .http, "http"), (definition { $0.proxyHTTP = "http://h/" }, .http, "http"),
      (definition { $0.tcp = "h:1" }, .tcp, "tcp"), (definition { $0.udp = "h:1" }, .udp, "udp"),
      (definition { $0.grpc = "h:1" }, .grpc, "grpc"), (definition { $0.h2ping = "h:1" }, .h2ping, "h2ping"),
      (definition { $0.scriptArgs = ["true"] }, .script, "script"),
      (definition { $0.osService = "cron" }, .osService, "os_service"),
      (definition { $0.aliasService = "web" }, .alias, "alias"), (definition { $0.aliasNode = "n" }, .alias, "alias"),
      (
        definition {
          $0.scriptArgs = ["true"]
          $0.dockerContainerID = "c"
        }, .docker, "docker"
      ),
      (
        definition {
          $0.scriptArgs = ["true"]
          $0.http = "http://h/"
        }, .http, "http"
      ),
      (
        definition {
          $0.http = "http://h/"
          $0.tcp = "h:1"
        }, .http, "http"
      ),
    ])
  func theKindFollowsFromTheTarget(definition: CheckType, kind: CheckKind, name: String) {
    #expect(definition.kind == kind)
    #expect(kind.rawValue == name)
    var kept = HealthCheckDefinition()
    kept.options = definition.optionsInEffect
    #expect(kept.kind == name)
  }

  @Test func theCatalogKnowsDefinitionsOfNoKindAndOfSessions() {
    var kept = HealthCheckDefinition()
    #expect(kept.kind == "")
    kept.sessionName = "lock"
    #expect(kept.kind == "session")
    kept.ttl = .seconds(1)
    #expect(kept.kind == "session")
  }

  @Test func theCatalogNamesTargetsBeforeTimes() {
    var kept = HealthCheckDefinition()
    kept.ttl = .seconds(1)
    #expect(kept.kind == "ttl")
    kept.dockerContainerID = "c"
    #expect(kept.kind == "docker")
    kept.aliasNode = "n"
    #expect(kept.kind == "alias")
    kept.osService = "cron"
    #expect(kept.kind == "os_service")
    kept.tcp = "h:1"
    #expect(kept.kind == "tcp")
  }

  @Test func anAliasMayHaveAnIntervalButNothingToProbe() {
    var alias = definition {
      $0.aliasService = "web"
      $0.interval = .seconds(5)
    }
    #expect(alias.problemText == nil)
    #expect(alias.kind == .alias)
    alias.tcp = "h:1"
    #expect(
      alias.problemText
        == "an alias check mirrors other checks and runs nothing itself; remove either the alias or the probe and "
        + "its Interval")
  }

  @Test func aCheckBeginsWithAStatusOrWithoutOne() {
    for status in ["", "passing", "warning", "critical"] {
      #expect(definition { $0.status = status }.statusProblem == nil)
    }
    for status in ["maintenance", "Passing", "odd"] {
      #expect(
        definition { $0.status = status }.statusProblem
          == "unknown initial check status \"\(status)\"; use passing, warning or critical")
    }
  }
}
