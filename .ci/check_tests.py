#!/usr/bin/env python3
"""Fails if a Swift test draws random numbers without a seed, or throws away all of its results."""
import re
import sys
from collections.abc import Iterator

from manifest import ROOT

# Identifiers and keys that only have to be unique, such as `UUID()` and `Identifier.random()`, are not choices.
DRAW = re.compile(r"\.random\(\s*in:|\bBool\.random\(|\.(?:randomElement|shuffled?)\(")
TEST = re.compile(r"^( *)@Test\b.*?\bfunc (\w+|`[^`]+`)(.*?\n\1\}|[^\n]*\})$", re.MULTILINE | re.DOTALL)
DISCARD = re.compile(r"_ = try\?")
JUDGEMENT = re.compile(r"#expect|#require|Issue\.record|\btry\b(?!\?)")


def arguments(text: str, start: int) -> str:
    """The text of the first parentheses from `start` on."""
    depth = 0
    for end in range(text.index("(", start), len(text)):
        depth += {"(": 1, ")": -1}.get(text[end], 0)
        if depth == 0:
            return text[start:end]
    return text[start:]


def problems(text: str) -> Iterator[tuple[int, str]]:
    """Each with its position."""
    for draw in DRAW.finditer(text):
        if "using:" not in arguments(text, draw.start()):
            yield draw.start(), "draws without a seed: use `SeededRandom(seed: TestSeed.value)`"
    if (position := text.find("SystemRandomNumberGenerator")) >= 0:
        yield position, "draws without a seed: use `SeededRandom(seed: TestSeed.value)`"
    for test in TEST.finditer(text):
        if DISCARD.search(test[3]) and not JUDGEMENT.search(test[3]):
            yield test.start(), f"{test[2]} throws its results away: say what has to hold for them"


def main() -> int:
    status = 0
    for file in sorted((ROOT / "Tests").rglob("*.swift")):
        text = file.read_text()
        for position, problem in problems(text):
            line = text.count("\n", 0, position) + 1
            print(f"{file.relative_to(ROOT)}:{line}: {problem}", file=sys.stderr)
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
