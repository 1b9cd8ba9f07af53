"""A run as one HTML page without scripts: a row for each client, and a bar for each operation."""
import html
import math
from collections.abc import Sequence

from .history import History
from .record import RIG, Finding, Operation
from .workload import grouped

LABELS = 190
WIDTH = 1200
ROW = 16
# Seconds before and after the operations of a finding.
MARGIN = 1.0
STYLE = """
body { font: 14px system-ui, sans-serif; margin: 2em }
pre { background: #f4f4f4; padding: 1em; overflow: auto }
svg { font-size: 11px; width: 100% }
.answered { fill: #7fb48b } .refused { fill: #b8b8b8 } .unknown { fill: #e8a33d } .fault { fill: #6f5bd0 }
.offending { fill: #d0202a; stroke: #d0202a; stroke-width: 3 }
.disturbed { fill: #6f5bd0; opacity: 0.08 }
line { stroke: #ddd }
"""
LEGEND = ("Green: answered. Grey: refused. Orange: outcome unknown. Red: contradicts the guarantee. "
          "Shaded: from a fault until the datacenter has settled. Point at a bar to see the operation.")


def page(title: str, history: History, findings: Sequence[Finding]) -> str:
    end = max(it.returned if it.returned < math.inf else it.invoked for it in history.operations)
    parts = [f"<!doctype html><meta charset=utf-8><title>{html.escape(title)}</title><style>{STYLE}</style>",
             f"<h1>{html.escape(title)}</h1><p>{LEGEND}</p>"]
    for finding in findings:
        workloads = {RIG} | {it.workload for it in finding.operations}
        shown = [it for it in history.operations if it.workload in workloads]
        start = min(it.invoked for it in finding.operations) - MARGIN
        until = min(max(it.returned for it in finding.operations), end) + MARGIN
        parts += [f"<h2>Broken: {finding.guarantee}</h2><p>{html.escape(finding.explanation)}</p>",
                  "<pre>" + html.escape("\n".join(map(str, finding.operations))) + "</pre>",
                  _chart(history, shown, finding.operations, start, until)]
    notable = [it for it in history.operations if it.workload == RIG or not it.is_answered]
    parts += ["<h2>The whole run: faults, and requests that failed</h2>", _chart(history, notable, [], 0, end)]
    return "\n".join(parts)


def _chart(history: History, operations: Sequence[Operation], offending: Sequence[Operation], start: float, end: float) -> str:
    def x(time: float) -> float:
        return LABELS + (min(max(time, start), end) - start) / (end - start) * WIDTH

    def bar(first: float, last: float, y: int, height: int, style: str, title: str = "") -> str:
        return (f'<rect class="{style}" x="{x(first):.1f}" y="{y}" width="{max(x(last) - x(first), 1.5):.1f}" height="{height}">'
                f"<title>{html.escape(title[:1000])}</title></rect>")

    visible = [it for it in operations if it.invoked <= end and it.returned >= start]
    rows = sorted(grouped(visible, _row).items(), key=lambda row: (row[1][0].workload != RIG, row[1][0].workload, row[0]))
    height = (len(rows) + 1) * ROW
    shapes = [bar(period.start, period.end, 0, height, "disturbed") for period in history.disturbances if period.overlaps(start, end)]
    for tick in range(10):
        time = start + (end - start) * tick / 10
        shapes.append(f'<line x1="{x(time):.1f}" x2="{x(time):.1f}" y2="{height}"/><text x="{x(time) + 2:.1f}" y="11">{time:.2f} s</text>')
    for number, (label, own) in enumerate(rows, 1):
        shapes.append(f'<text y="{number * ROW + 11}">{html.escape(label)}</text>')
        for it in sorted(own, key=lambda it: it in offending):
            style = "offending" if it in offending else "fault" if it.workload == RIG else it.outcome
            shapes.append(bar(it.invoked, it.returned, number * ROW + 2, ROW - 4, style, str(it)))
    return f'<svg viewBox="0 0 {LABELS + WIDTH} {height}">{"".join(shapes)}</svg>'


def _row(operation: Operation) -> str:
    return str(operation.arguments.get("name", operation.kind)) if operation.workload == RIG else operation.client
