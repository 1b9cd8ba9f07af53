#!/usr/bin/env python3
"""Wraps the paragraphs of Markdown files that have a line of more than 120 columns. Tables, headings and code stay as they are.

    .ci/wrap_prose.py [--check]

With --check it only names the files that it would change.
"""
import re
import subprocess
import sys

from manifest import ROOT

WIDTH = 120
LIST_MARKER = re.compile(r" *(?:[-*+]|\d+\.) +")
FENCE = re.compile(r" *```")
NOT_PROSE = re.compile(r" *(?:$|\||#+ |> |<|\[[^\]]+\]: )")
# Inline code is never broken, so that it can be searched for.
WORD = re.compile(r"(?:``.+?``|`[^`]+`|\S)+")
# At the start of a line, these would begin a list, a heading or another block.
BLOCK_START = re.compile(r"(?:[-*+=]+|#+|\d+[.)])$|[>|<]|```")
CODE_INDENT = "    "


def wrapped_paragraph(lines: list[str]) -> list[str]:
    if all(len(line) <= WIDTH for line in lines):
        return lines
    marker = LIST_MARKER.match(lines[0])
    start = marker.end() if marker else len(lines[0]) - len(lines[0].lstrip())
    words: list[str] = []
    for word in WORD.findall(" ".join([lines[0][start:], *map(str.strip, lines[1:])])):
        if words and BLOCK_START.match(word):
            words[-1] += f" {word}"
        else:
            words.append(word)
    result = [lines[0][:start] + words[0]]
    for word in words[1:]:
        if len(result[-1]) + 1 + len(word) <= WIDTH:
            result[-1] += f" {word}"
        else:
            result.append(" " * start + word)
    return result


def wrapped(text: str) -> str:
    result: list[str] = []
    paragraph: list[str] = []
    is_fenced = False
    for line in text.split("\n"):
        if FENCE.match(line):
            is_fenced = not is_fenced
        is_code = is_fenced or FENCE.match(line) or (not paragraph and line.startswith(CODE_INDENT))
        is_prose = not is_code and not NOT_PROSE.match(line)
        if not is_prose or LIST_MARKER.match(line):
            result += wrapped_paragraph(paragraph)
            paragraph = []
        (paragraph if is_prose else result).append(line)
    return "\n".join(result + wrapped_paragraph(paragraph))


def main() -> int:
    only_checks = sys.argv[1:] == ["--check"]
    names = subprocess.check_output(["git", "ls-files", "-co", "--exclude-standard", "*.md"], cwd=ROOT, text=True).splitlines()
    status = 0
    for page in [ROOT / name for name in names if (ROOT / name).exists()]:
        text = page.read_text()
        if wrapped(text) == text:
            continue
        if only_checks:
            print(f"{page.relative_to(ROOT)} has prose beyond {WIDTH} columns: run `make format`", file=sys.stderr)
            status = 1
        else:
            page.write_text(wrapped(text))
    return status


if __name__ == "__main__":
    sys.exit(main())
