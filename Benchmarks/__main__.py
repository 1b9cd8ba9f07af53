# ruff: noqa: N999 - The folder is named like Sources and Tests.
"""Takes the measures of docs/reference/performance.md: all of them, or the named measures and groups."""
import argparse
import dataclasses
import json
import os
import resource
import signal
import sys
from collections.abc import Callable
from pathlib import Path

from harness import Missing, enter_own_network

from .groups import GROUPS
from .measure import Figures, Measure, Run
from .report import OURS, PREVIOUS, Results


def executable(path: str) -> str:
    if not os.path.isfile(path) or not os.access(path, os.X_OK):
        raise argparse.ArgumentTypeError(f"{path} is not a program")
    return os.path.abspath(path)


def peer(text: str) -> tuple[str, str]:
    name, _, path = text.partition("=")
    if not name or not path or name in (OURS, PREVIOUS):
        raise argparse.ArgumentTypeError(f"expected NAME=BINARY, with a name other than {OURS} and {PREVIOUS}")
    return name, executable(path)


def parse_arguments() -> argparse.Namespace:
    listing = "\n\n".join(f"{group}:\n" + "\n".join(f"  {measure.name:<22}{measure.title}" for measure in measures)
                          for group, measures in GROUPS.items())
    parser = argparse.ArgumentParser(prog="python -m Benchmarks", description=__doc__, epilog=listing,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--binary", required=True, type=executable, help="a release build")
    parser.add_argument("--peer", action="append", default=[], type=peer, metavar="NAME=BINARY",
                        help="another build, or Consul, to take turns with")
    parser.add_argument("--rounds", type=int, help="how often each measure is taken (default: 2, and 1 for churn and capacity)")
    parser.add_argument("--seconds", type=int, help="how long each load lasts (default: 2 to 5, and 180 for churn)")
    parser.add_argument("--consul", type=executable, metavar="BINARY", help="a peer for only those measures that Consul 1.8 can take")
    parser.add_argument("--etcd", type=executable, metavar="BINARY", help="the yardstick of the measure `etcd`")
    parser.add_argument("--previous", type=executable, metavar="BINARY", help="a peer against which all that got worse is listed")
    parser.add_argument("--fleet", type=executable, help="the simulated agents for `capacity` (default: `fleet` beside the binary)")
    parser.add_argument("--scale", type=float, help="multiplies the numbers of keys, instances, watchers and proxies")
    parser.add_argument("--quick", action="store_true", help="only shows that the measures work: small, short and once")
    parser.add_argument("--json", type=Path, metavar="FILE", help="writes the values of all rounds to a file")
    parser.add_argument("names", nargs="*", metavar="MEASURE", help="a measure or a group, as listed below")
    options = parser.parse_intermixed_args()
    for name in "rounds", "seconds", "scale":
        if getattr(options, name) is not None and getattr(options, name) <= 0:
            parser.error(f"--{name} must be positive")
    known = {*GROUPS, *(measure.name for measures in GROUPS.values() for measure in measures)}
    if unknown := set(options.names) - known:
        parser.error(f"unknown measure: {', '.join(sorted(unknown))} (--help lists them)")
    if options.quick:
        options.rounds = options.rounds or 1
        options.seconds = options.seconds or 1
        options.scale = options.scale or 0.01
    return options


def prepare_process() -> None:
    try:
        enter_own_network()
    except Missing as problem:
        print(f"Using this machine's own loopback: {problem}")
    for name in list(os.environ):
        if name.startswith("CONSUL_") or name.lower() in ("http_proxy", "https_proxy", "all_proxy", "grpc_proxy"):
            del os.environ[name]
    # Every watcher and every proxy takes a file descriptor. Children inherit the limit.
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    # Unwinding ends the agents.
    signal.signal(signal.SIGTERM, signal.default_int_handler)


def take(measure: Measure, runs: dict[str, Run], rounds: int) -> tuple[Results, list[str]]:
    """The figures, and what failed. Binaries and yardstick take turns, so that ratios hold while the machine's speed drifts."""
    turns: list[tuple[str, Callable[[Run], Figures], Run]] = [(name, measure.take, run) for name, run in runs.items()]
    if measure.yardstick:
        turns.append((measure.yardstick.name, measure.yardstick.take, runs[OURS]))
    results = Results()
    failures = []
    for subject, function, run in turns * rounds:
        try:
            results.add(subject, function(run))
        except Exception as problem:  # noqa: BLE001 - One failure must not cost the figures of all later measures.
            if subject == PREVIOUS:
                # It may lack the feature.
                print(f"  not compared with the previous release: {str(problem)[:200]}")
                continue
            failures.append(f"{measure.name}, {subject}: {type(problem).__name__}: {problem}")
    return results, list(dict.fromkeys(failures))


def main() -> None:
    options = parse_arguments()
    prepare_process()
    fleet = options.fleet or os.path.join(os.path.dirname(options.binary), "fleet")
    ours = Run(options.binary, options.scale or 1, options.seconds, options.quick, fleet, options.etcd or "")
    runs = {OURS: ours} | {name: dataclasses.replace(ours, binary=binary) for name, binary in options.peer}
    if options.previous:
        runs[PREVIOUS] = dataclasses.replace(ours, binary=options.previous)
    consul = {"consul": dataclasses.replace(ours, binary=options.consul)} if options.consul else {}
    if ours != Run(options.binary):
        print(f"These are not the settings of docs/reference/performance.md: sizes are {ours.scale:g} times those in the titles.")
    values = {}
    all_failures = []
    worse = []
    for group, measures in GROUPS.items():
        for measure in measures:
            is_in_group = not options.names or group in options.names
            if measure.name not in options.names and (measure.is_only_by_name or not is_in_group):
                continue
            print(f"\n{measure.name}: {measure.title}", flush=True)
            results, failures = take(measure, runs | (consul if measure.is_beside_consul else {}), options.rounds or measure.rounds)
            print("\n".join(results.lines() + [f"  FAILED {failure}" for failure in failures]), flush=True)
            all_failures += failures
            worse += [f"  {measure.name}, {line}" for line in results.worse_than(PREVIOUS)]
            values[measure.name] = results.values
            if options.json:
                options.json.write_text(json.dumps(values, indent=1) + "\n")
    if options.previous:
        print("\n".join(["\nWorse than the previous release:", *worse]) if worse else "\nNothing is worse than in the previous release.")
    if all_failures:
        sys.exit("\nNot measured:\n" + "\n".join(all_failures))


if __name__ == "__main__":
    main()
