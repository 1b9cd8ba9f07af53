#!/usr/bin/env python3
"""Fails if a test sleeps, or if a Swift test draws without a seed, throws away all of its results, or can be disturbed by others."""
import ast
import re
import sys
from collections.abc import Iterator
from pathlib import Path

from manifest import ROOT

ISOLATION = ROOT / "Tests/Support/Isolation"
INTEGRATION = ROOT / "Tests/integration"
WAITING = INTEGRATION / "harness/waiting.py"
SWIFT_SLEEP = re.compile(r"\.sleep\(|(?<![.\w])(?:u|nano|clock_nano)?sleep\(")
# Those of time, asyncio and Playwright.
PYTHON_SLEEPS = {"sleep", "wait_for_timeout"}
# Identifiers and keys that only have to be unique, such as `UUID()` and `Identifier.random()`, are not choices.
DRAW = re.compile(r"\.random\(\s*in:|\bBool\.random\(|\.(?:randomElement|shuffled?)\(")
TEST = re.compile(r"^( *)@Test\b.*?\bfunc (\w+|`[^`]+`)(.*?\n\1\}|[^\n]*\})$", re.MULTILINE | re.DOTALL)
DISCARD = re.compile(r"_ = try\?")
JUDGEMENT = re.compile(r"#expect|#require|Issue\.record|\btry\b(?!\?)")
# Real time, sockets, processes and state of the whole process, and the fixtures that use them.
NEEDS_EXCLUSIVE = re.compile(
    r"\.timeLimit\b|\b(?:letPass|setenv|setrlimit|chdir|posix_spawn|Process)\(|(?<![.\w])socket\(|MetricsRegistry\.shared"
    r"|\b(?:Loopback|MultiThreadedEventLoopGroup|NIOThreadPool|DispatchSemaphore|WorkerThread|ChildProcess|CommandLineInterface)[.(]"
    r"|\b(?:AgentFolder|AgentProcess|AnsweringServer|LoneServer|RunningAgent|TestAgent|TestPool|TestServer|runBinary)\b"
    r"|\b(?:eventually|eventualValue|blockUntil|blockForValue)\b|\bFederation(?:\(| \{)")
# Tests that are nested in a type are indented, so the last line before them that is not begins that type.
OUTERMOST = re.compile(r"^(?:@Suite\b[^{]*?)?(?:private |final )*(?:struct|class|enum|actor|extension) \w+|^@Test\b", re.MULTILINE)
# Addresses in 127.0.0.0/24 are taken to be data, or to have a port that the kernel chose.
FIXED_ADDRESS = re.compile(r"\b127\.(?!0\.0\.)(?:\d+\.|\\\()")


def arguments(text: str, start: int) -> str:
    """The text of the first parentheses from `start` on."""
    depth = 0
    for end in range(text.index("(", start), len(text)):
        depth += {"(": 1, ")": -1}.get(text[end], 0)
        if depth == 0:
            return text[start:end]
    return text[start:]


def isolation_problems(text: str) -> Iterator[tuple[int, str]]:
    if not (use := NEEDS_EXCLUSIVE.search(text)):
        return
    for address in FIXED_ADDRESS.finditer(text):
        yield address.start(), "has a fixed address, which another test may use, too: take `Loopback.address()`"
    declarations = list(OUTERMOST.finditer(text))
    for declaration, end in zip(declarations, [it.start() for it in declarations[1:]] + [len(text)], strict=False):
        if declaration[0] == "@Test":
            if NEEDS_EXCLUSIVE.search(text, declaration.start(), text.find("\n}", declaration.start())):
                yield declaration.start(), "can be disturbed by other tests: move it into a `@Suite(.exclusive)`"
        elif "@Test" in text[declaration.start():end] and ".exclusive" not in declaration[0]:
            yield declaration.start(), f"is in a file that uses `{use[0]}`: make it a `@Suite(.exclusive)`"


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


def swift_sleeps(text: str) -> Iterator[tuple[int, str]]:
    for sleep in SWIFT_SLEEP.finditer(text):
        yield sleep.start(), "sleeps: wait for a condition with `eventually`, or see Tests/Support/Isolation/Waiting.swift"


def python_sleeps(node: ast.AST, is_in_loop: bool = False) -> Iterator[tuple[int, str]]:
    """Each with its line. Programs that a test starts may sleep, so strings do not count."""
    advice = f"wait for a condition with `wait_until`, or see {WAITING.relative_to(ROOT)}"
    match node:
        case ast.Attribute(attr=name) | ast.alias(name=name) if name in PYTHON_SLEEPS:
            yield node.lineno, f"sleeps: {advice}"
        case ast.Attribute(attr="wait", value=ast.Call(func=ast.Attribute(attr="Event") | ast.Name(id="Event"))):
            yield node.lineno, f"waits for an event that nobody can set: {advice}"
        case ast.Call(func=ast.Name(id="pace")) if not is_in_loop:
            yield node.lineno, f"has no loop to pace: {advice}"
    for child in ast.iter_child_nodes(node):
        yield from python_sleeps(child, is_in_loop or isinstance(node, ast.For | ast.While))


def all_problems() -> Iterator[tuple[Path, int, str]]:
    for file in sorted((ROOT / "Tests").rglob("*.swift")):
        text = file.read_text()
        found = list(problems(text))
        if not file.is_relative_to(ISOLATION):
            found += [*isolation_problems(text), *swift_sleeps(text)]
        for position, problem in found:
            yield file, text.count("\n", 0, position) + 1, problem
    for file in sorted(set(INTEGRATION.rglob("*.py")) - {WAITING}):
        for line, problem in python_sleeps(ast.parse(file.read_text(), file)):
            yield file, line, problem


def main() -> int:
    found = list(all_problems())
    for file, line, problem in found:
        print(f"{file.relative_to(ROOT)}:{line}: {problem}", file=sys.stderr)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
