"""The links in the Markdown files resolve, and the manual's index leads to every page."""
import re
import subprocess
from collections import Counter
from urllib.parse import unquote, urlsplit

from harness import PROJECT

INDEX = PROJECT / "docs/README.md"
FENCED_CODE = re.compile(r"^ *```.*?^ *```", re.DOTALL | re.MULTILINE)
INLINE_CODE = re.compile(r"`[^`\n]*`")
HEADING = re.compile(r"^#{1,6} +(.+)$", re.MULTILINE)
# Inline links and images, link definitions, and HTML attributes.
LINK = re.compile(r"""\]\(([^)\s]+)(?: "[^"]*")?\)|^\[[^\]]+\]: +(\S+)|\b(?:href|src)="([^"]+)\"""", re.MULTILINE)


def pages():
    """Includes files that are not committed yet, but not the output of builds."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "*.md"]
    names = subprocess.run(command, cwd=PROJECT, capture_output=True, text=True, check=True).stdout.split("\0")
    return [PROJECT / name for name in names if (PROJECT / name).is_file()]


def prose(page):
    return FENCED_CODE.sub("", page.read_text())


def anchors(page):
    """As GitHub derives them from headings: a repeated one gets a number."""
    seen = Counter()
    found = set()
    for heading in HEADING.findall(prose(page)):
        text = re.sub(r"\]\([^)]*\)", "", heading)
        slug = re.sub(r"[^\w\- ]", "", text.strip().lower()).replace(" ", "-")
        found.add(f"{slug}-{seen[slug]}" if seen[slug] else slug)
        seen[slug] += 1
    return found


def links(page):
    """Each relative link as it is written, with its file and its anchor."""
    for match in LINK.finditer(INLINE_CODE.sub("", prose(page))):
        written = match.group(match.lastindex)
        url = urlsplit(written)
        if not url.scheme and not url.netloc:
            target = (page.parent / unquote(url.path)).resolve() if url.path else page
            yield written, target, unquote(url.fragment)


def broken_links(page):
    return [written for written, target, anchor in links(page)
            if not target.exists() or (anchor and target.suffix == ".md" and anchor not in anchors(target))]


def reachable(start):
    """Follows links between the pages in the folder of `start`."""
    found = {start}
    pending = [start]
    while pending:
        for _, target, _ in links(pending.pop()):
            is_page = target.suffix == ".md" and target.is_file() and target.is_relative_to(start.parent)
            if is_page and target not in found:
                found.add(target)
                pending.append(target)
    return found


def test_every_relative_link_resolves():
    assert INDEX in pages()
    broken = [f"{page.relative_to(PROJECT)}: {link}" for page in pages() for link in broken_links(page)]
    assert not broken, "\n".join(broken)


def test_the_index_leads_to_every_page():
    manual = {page for page in pages() if page.is_relative_to(INDEX.parent)}
    orphans = sorted(str(page.relative_to(PROJECT)) for page in manual - reachable(INDEX))
    assert not orphans, "\n".join(orphans)


def test_missing_files_anchors_and_links_are_noticed(tmp_path):
    index, page, orphan = (tmp_path.resolve() / name for name in ("index.md", "page.md", "orphan.md"))
    page.write_text("# The `web` service, v1.2\n## Limits\n## Limits\n```sh\n# comment\n```\n")
    orphan.write_text("[index](index.md)\n")
    index.write_text(
        "[a](page.md#the-web-service-v12) [b](page.md#limits-1) [c](https://example.com/x.md) `[d](code.md)`\n"
        '[e](page.md#comment) [f](#nowhere) [two\nlines](gone.md) <img src="gone.png">\n')
    assert broken_links(index) == ["page.md#comment", "#nowhere", "gone.md", "gone.png"]
    assert reachable(index) == {index, page}
