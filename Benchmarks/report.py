"""The figures of a measure's rounds, as text."""
import statistics

from .measure import Figures, is_higher_better

# The name of the binary that is compared with all others.
OURS = "ours"
PREVIOUS = "previous"
# Runs differ by so much without a cause.
NOISE = 0.1
# The endings of figures in which less or more is plainly better.
COSTS = ("per_s", "_ms", "_us", "_s", "_mb", "instructions")


class Results:
    def __init__(self) -> None:
        # By figure, then by binary or yardstick: a value for each round.
        self.values: dict[str, dict[str, list[float]]] = {}

    def add(self, subject: str, figures: Figures) -> None:
        for figure, value in figures.items():
            self.values.setdefault(figure, {}).setdefault(subject, []).append(value)

    def lines(self) -> list[str]:
        """One for each figure of ours, and below it one for each peer or yardstick that has it, too."""
        lines = []
        for figure, by_subject in self.values.items():
            ours = by_subject.get(OURS, [])
            lines.append(f"  {figure:<34}{_summary(ours) if ours else 'not measured'}")
            for subject, theirs in by_subject.items():
                if subject == OURS:
                    continue
                line = f"    {subject:<32}{_summary(theirs):<32}"
                if ratios := _ratios(figure, ours, theirs):
                    line += f"  {_summary(ratios)} × {subject}"
                lines.append(line.rstrip())
        return lines

    def worse_than(self, subject: str) -> list[str]:
        """A line for each figure in which ours was worse by more than the noise, in every round."""
        lines = []
        for figure, by_subject in self.values.items():
            ratios = _ratios(figure, by_subject.get(OURS, []), by_subject.get(subject, []))
            is_cost = "_x_" not in figure and f"_{figure}".split("_beside_")[0].endswith(COSTS)
            if is_cost and ratios and max(ratios) < 1 - NOISE:
                lines.append(f"{figure}: {_summary(ratios)} × {subject}")
        return lines


def _ratios(figure: str, ours: list[float], theirs: list[float]) -> list[float]:
    """One for each round, above 1 where ours is better. There are none if a round failed or a value is not positive."""
    if not ours or len(ours) != len(theirs) or min(ours + theirs) <= 0:
        return []
    pairs = zip(ours, theirs) if is_higher_better(figure) else zip(theirs, ours)
    return [numerator / denominator for numerator, denominator in pairs]


def _summary(values: list[float]) -> str:
    """The median and, if the rounds differ, their range."""
    median, lowest, highest = map(_number, (statistics.median(values), min(values), max(values)))
    return median if lowest == highest else f"{median} ({lowest} – {highest})"


def _number(value: float) -> str:
    if abs(value) >= 1000 or value == int(value):
        return f"{value:,.0f}"
    return f"{value:.3f}" if abs(value) < 1 else f"{value:.2f}"
