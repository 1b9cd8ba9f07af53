"""Every row of docs/reference/limits.md has a test in this folder, or a reason for having none."""
import importlib
import pkgutil
import re

from harness import PROJECT

from .table import TESTED, Row, rows

PEER_SCALE = "filling a peer's quota takes gigabytes of memory"
PEER_INPUT = "only a faulty peer sends more"
INTERNAL = "it bounds the agent's own memory, and no request is refused at it"
REMOTE = "it bounds what another service may return, or how long that may take"

# A name in backticks is that of a test elsewhere, which has to exist.
REASONS = {
    Row("Snapshot to restore", "1 TiB"):
        "no test machine has the disk; `test_consuls_own_command_restores_a_snapshot_of_thousands_of_chunks` streams 100 MiB",
    Row("Time to send a whole request body", "no limit"): "`test_configured_timeouts_and_sizes_hold`",
    Row("Time to receive a response", "no limit"): "`aResponseThatIsNotReadIsGivenUp`",
    Row("Time between requests", "no limit"): "`test_configured_timeouts_and_sizes_hold`",
    Row("Subset filter", "the work limit"): "steps are no size of input; `test_costly_filters_end_at_their_budget_and_hold_up_nobody`",
    Row("Filters of a user event", "one million"): "steps are no size of input, and the sender gets no answer from other agents",
    Row("Lines queued", "4 MiB"): "`A destination that hangs holds up nobody, and learns how many lines it missed`",
    Row("Reads |", "1 s"): "it depends on the machine's speed; `test_a_flood_of_reads_is_refused_and_others_are_served`",
    Row("Writes |", "256"): "it depends on the disk's speed; `test_refused_writes_are_not_stored`",
    Row("Blocking queries", "4,096"): "it depends on the machine's memory; `test_watches_beyond_the_limit_are_refused`",
    Row("Envoy streams", "256"): "it depends on the machine's memory; `test_proxies_beyond_the_limit_are_refused`",
    Row("Namespaces from which one peer", "1,000"): "it takes two datacenters with a thousand namespaces and an export in each",
    Row("Deletions that the servers remember", "11,000"): INTERNAL,
    Row("Services |", "50,000"): PEER_SCALE,
    Row("Instances", "500,000"): PEER_SCALE,
    Row("Total encoded size", "256 MiB"): PEER_SCALE,
    Row("Root certificates", "256 KiB"): PEER_INPUT,
    Row("Pending Raft log entries", "256"): INTERNAL,
    Row("Data that was sent to the peer", "256 KiB"): "`exportsPauseForAPeerThatDoesNotRead`",
    Row("Host names being looked up", "8,000"):
        "it takes as many checks of silent names; `silentNamesShareFewSocketsAndDelayNoOther`, `threadsAreSharedAndBoundedButLocalhostNeverQueues`",
    Row("Wait for the IPv6 addresses", "1 s"): f"{REMOTE}; `theReplyForIPv6IsAwaitedInFullOnlyIfItIsTheLastHope`",
    Row("Response to an HTTP check", "10 MiB"): f"{REMOTE}; `longHeadsAreLimited`",
    Row("Time for a cloud query", "2 minutes"): REMOTE,
    Row("Data that a cloud query reads", "1,000"): REMOTE,
    Row("Response from Vault", "1 MiB"): REMOTE,
    Row("Time for Vault", "5 s"): REMOTE,
    Row("Time for AWS Private CA", "10 s"): REMOTE,
    Row("Credential file for Vault", "5 MiB"): "Vault issues no credential of that size, so none could log in",
    Row("Status report of a built-in proxy", "6"): INTERNAL,
    Row("Earlier log lines collected", "64 MiB"): "it bounds the size of a capture, and nothing is refused at it",
    Row("Responses from the servers", "16,384"): "it takes days; `onlyTheLatestIdleEntriesAreKept`",
    Row("Leaf certificates", "4,096"): "it takes days; `idleCertificatesAreDroppedButNotOneThatIsWaitedFor`",
    Row("Tokens on a client agent", "16,384"): f"{INTERNAL}; `onlyTheLatestIdleTokensAreKept`",
    Row("Tokens on a server", "262,144"): f"{INTERNAL}; `ofIdleEntriesOnlyTheLatestStay`",
    Row("Encoded results", "32 MiB"): INTERNAL,
    Row("Encoded HTTP responses", "16 MiB"): INTERNAL,
    Row("Last good answers", "16,384"): "it takes days; `anAnswerEndsWithItsAge`, `missingNamesAndUnlistedKeysDisplaceNothingElse`",
    Row("Tombstones", "15 minutes"): "`aDeletionInTheMiddleOfABatchIsReapedAfterAQuarterOfAnHour`",
    Row("Events of a streamed service", "256"): INTERNAL,
    Row("Queries of a proxy", "30 s"): INTERNAL,
    Row("Token secrets that a follower", "4,096"): INTERNAL,
    Row("Metric counters", "4,096"): f"{INTERNAL}; `transientMetricsAreLimited`",
    Row("Request counts per caller", "4,096"): INTERNAL,
    Row("Raft log on disk", "16 MiB"): "it describes files, and no request is refused at it",
}


def test_every_limit_has_a_test_or_a_reason():
    for module in pkgutil.iter_modules([str(PROJECT / "Tests/integration/operations/limits")]):
        importlib.import_module(f"{__package__}.{module.name}")
    lines, named = rows(), [*TESTED, *REASONS]
    assert [line for line in lines if not any(row.matches(line) for row in named)] == []
    assert [row for row in named if sum(map(row.matches, lines)) != 1] == []


def test_the_tests_that_reasons_refer_to_exist():
    files = [*(PROJECT / "Tests/Unit").rglob("*.swift"), *(PROJECT / "Tests/integration").rglob("test_*.py")]
    defined = {name.strip("`") for file in files for name in re.findall(r"\b(?:func|def) (\w+|`[^`]+`)", file.read_text())}
    assert {name for reason in REASONS.values() for name in re.findall("`([^`]+)`", reason)} - defined == set()
