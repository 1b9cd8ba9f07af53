"""What is in the package and the tarball."""
import json
import re
import subprocess

import pytest
from harness import PROJECT, program


@pytest.fixture(scope="module")
def usr(package, tmp_path_factory):
    """The unpacked tarball."""
    folder = tmp_path_factory.mktemp("tarball")
    subprocess.run(["tar", "-xf", package.with_suffix(".tar.gz"), "--strip-components=1", "-C", folder], check=True)
    yield folder
    (folder / "bin/proconsul").unlink()


def test_lintian_finds_no_error(package):
    done = subprocess.run([program("lintian", "lintian"), "--fail-on=error", package], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def test_the_tarball_has_the_binary_and_man_pages(usr):
    assert subprocess.check_output([usr / "bin/consul"], env={"COMP_LINE": "consul kv pu"}, text=True) == "purge\nput\n"
    assert "sidecar" in subprocess.check_output(["zcat", usr / "share/man/man1/consul-connect-proxy.1.gz"], text=True)


def test_every_link_of_the_manual_leads_to_a_file_of_the_manual(usr):
    manual = usr / "share/doc/proconsul"
    links = [(page, path) for page in manual.rglob("*.md")
             for path in re.findall(r"\]\(([^)#:\s]+)(?:#[^)]*)?\)", re.sub(r"(?s)```.*?```|`[^`\n]*`", "", page.read_text()))]
    targets = {f"{page.relative_to(manual)}: {path}": (page.parent / path).resolve() for page, path in links}
    assert targets["operating/monitoring.md: ../monitoring/alerts.yml"]
    assert [link for link, target in targets.items() if not (target.exists() and target.is_relative_to(manual))] == []


def test_the_notices_cover_every_kind_of_bundled_code(usr):
    notices = (usr / "share/proconsul/NOTICES").read_text()
    packages = re.findall(r'\.package\(url: "([^"]+)"', (PROJECT / "Package.swift").read_text())
    phrases = ["The SwiftNIO Project", "The BoringSSL Authors", "Fedor Indutny", "WIDE Project", "Jean-loup Gailly", "Runtime Library Exception",
               "UNICODE LICENSE", "Marijn Haverbeke", "node-react-dom", "node-lodash", "Envoy Project Authors", "2008 Google Inc.", "c-ares",
               "GNU LESSER GENERAL PUBLIC LICENSE", "link Proconsul with your version", "GCC RUNTIME LIBRARY EXCEPTION"]
    assert [expected for expected in packages + phrases if expected not in notices] == []


@pytest.mark.parametrize(("files", "complaint"), [
    (["NOTICE"], "has no license file"),
    (["LICENSE", "Sources/CNew/src/new.c"], "has C code in CNew"),
    (["LICENSE"], "has no checkout of grpc-swift-2"),
])
def test_there_are_no_notices_while_a_dependency_is_unaccounted_for(tmp_path, files, complaint):
    new = {"packageRef": {"identity": "new", "location": "https://example.org/new"}, "state": {"checkoutState": {}}, "subpath": "new"}
    (tmp_path / "workspace-state.json").write_text(json.dumps({"object": {"dependencies": [new]}}))
    for file in (tmp_path / "checkouts/new" / name for name in files):
        file.parent.mkdir(parents=True, exist_ok=True)
        file.touch()
    done = subprocess.run([PROJECT / "packaging/notices", tmp_path], capture_output=True, text=True, check=False)
    assert (done.returncode, done.stdout) == (1, "")
    assert complaint in done.stderr
