"""One run from beginning to end, and the report on its record."""
import collections
import concurrent.futures
import contextlib
import dataclasses
import json
from pathlib import Path

from . import checks, nemesis, record, timeline
from .history import History
from .machines.datacenter import Binaries, Datacenter, Unsettled
from .plan import Plan
from .workloads import WORKLOADS

# Characters of an operation in the report. The timeline has all of it.
LINE = 600


def execute(plan: Plan, binaries: Binaries, folder: Path) -> None:
    """Leaves the plan, the record and the logs in the folder."""
    (folder / "plan.json").write_text(json.dumps(dataclasses.asdict(plan)))
    datacenter = Datacenter(plan, binaries, folder, record.Record())
    workloads = [WORKLOADS[name](datacenter) for name in plan.workloads]
    try:
        # The checks report a datacenter that has not settled.
        with contextlib.suppress(Unsettled):
            datacenter.start()
            for workload in workloads:
                workload.start()
            datacenter.settle()
            nemesis.disturb(datacenter)
            with concurrent.futures.ThreadPoolExecutor(len(workloads)) as pool:
                list(pool.map(lambda workload: workload.end(), workloads))
            datacenter.settle()
    finally:
        for workload in workloads:
            workload.close()
        datacenter.record.save(folder / "record.jsonl")
        datacenter.close()
    for workload in workloads:
        if workload.failures:
            raise workload.failures[0]


def check(folder: Path) -> bool:
    """Prints what the checks find in a stored run, and draws its timeline. Returns whether all guarantees hold."""
    plan = Plan(**json.loads((folder / "plan.json").read_text()))
    history = History(record.load(folder / "record.jsonl"))
    outcomes = collections.Counter(it.outcome for it in history.operations if it.workload != record.RIG)
    counts = ", ".join(f"{outcomes[outcome]} {outcome}" for outcome in record.Outcome)
    print(f"seed {plan.seed}: {len(history.faults)} faults, {outcomes.total()} operations: {counts}")
    findings = checks.findings(history, plan.workloads)
    report = ""
    for finding in findings:
        report += f"\nBROKEN: {finding.guarantee}: {finding.explanation}\n"
        report += "".join(f"  {str(operation)[:LINE]}\n" for operation in finding.operations)
    print(report, end="")
    (folder / "findings.txt").write_text(report)
    (folder / "timeline.html").write_text(timeline.page(f"Seed {plan.seed}", history, findings))
    return not findings
