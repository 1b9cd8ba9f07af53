"""Runs the examples of a page of the manual in one bash, from top to bottom, exactly as they are printed.

- Every command of an `sh` block has to succeed. Its output is ignored.
- In a `console` block a command follows `$ `, and continues while its lines end with a backslash or a pipe. It has to succeed and
  to print the lines below it, in which `…` stands for any text.
- A command that ends with `# may take a moment` is repeated until it does so. Every other command runs once.
"""
import re
import select
import subprocess
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Self

from harness import DEADLINE, PROJECT, wait_until_passes

REPEATED = "# may take a moment"
BLOCK = re.compile(r"^```(sh|console)\n(.*?)^```", re.DOTALL | re.MULTILINE)
PROMPT = re.compile(r"^\$ ", re.MULTILINE)
COMMAND = re.compile(r"(?:.*[\\|]\n)*.*\n")


@dataclass(frozen=True)
class Example:
    command: str
    # None if the page does not show it.
    output: str | None = None

    def accepts(self, output: str) -> bool:
        if self.output is None:
            return True
        pattern = ".*".join(re.escape(part) for part in _trimmed(self.output).split("…"))
        return re.fullmatch(pattern, _trimmed(output), re.DOTALL) is not None


def _trimmed(text: str) -> str:
    """Without white space at the ends of lines, which a page cannot show."""
    return "\n".join(line.rstrip() for line in text.strip().splitlines())


def examples(markdown: str) -> Iterator[Example]:
    for language, block in BLOCK.findall(markdown):
        if language == "sh":
            yield Example(block)
            continue
        before, *entries = PROMPT.split(block)
        assert not before, f"output without a command: {before}"
        for entry in entries:
            command = COMMAND.match(entry)
            assert command
            yield Example(command.group(), entry[command.end():])


class Shell:
    """Keeps variables and background jobs from one command to the next. The fixture `own_network` ends the jobs."""

    def __init__(self, folder: Path, environment: Mapping[str, str]) -> None:
        self._folder = folder
        self._steps = folder / ".steps"
        self._steps.mkdir()
        self._count = 0
        self._bash = subprocess.Popen(["bash"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=folder, env=environment, bufsize=0)
        # Unlike `set -e`, the trap lets the shell survive a command that is to be repeated.
        self._send("set -o pipefail; trap '_status=$?' ERR")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        self._bash.kill()
        with self._bash:
            pass
        if kind:
            for log in sorted(self._folder.glob("*.log")):
                print(f"--- {log.name}\n{log.read_text(errors='replace')[-3000:]}")

    def follow(self, page: str, since: str | None = None, until: str | None = None) -> None:
        """`since` and `until` are the second-level headings at which to start and to stop."""
        text = (PROJECT / page).read_text()
        start = text.index(f"\n## {since}\n") if since else None
        end = text.index(f"\n## {until}\n") if until else None
        found = list(examples(text[start:end]))
        assert any(example.output for example in found), f"{page} shows no output"
        for example in found:
            self.check(example)

    def check(self, example: Example) -> None:
        def attempt() -> None:
            status, output = self._run(example.command)
            assert status == 0, f"$ {example.command}ended with status {status}:\n{output}"
            assert example.accepts(output), f"$ {example.command}printed:\n{output}\ninstead of:\n{example.output}"

        if example.command.rstrip().endswith(REPEATED):
            wait_until_passes("the page's output", attempt)
        else:
            attempt()

    def _run(self, command: str) -> tuple[int, str]:
        """The status of the last part that failed, and both output streams."""
        self._count += 1
        script = self._steps / f"{self._count}.sh"
        # A file for each command: background jobs keep writing to theirs.
        output = script.with_suffix(".out")
        script.write_text(command)
        self._send(f"_status=0; . '{script}' < /dev/null > '{output}' 2>&1; echo $_status")
        assert self._bash.stdout
        if not select.select([self._bash.stdout], [], [], DEADLINE)[0]:
            # Not an assertion, which would be repeated in a shell that is still busy.
            raise RuntimeError(f"$ {command}did not end within {DEADLINE:g} s:\n{output.read_text()}")
        return int(self._bash.stdout.readline()), output.read_text()

    def _send(self, line: str) -> None:
        assert self._bash.stdin
        self._bash.stdin.write(f"{line}\n".encode())
