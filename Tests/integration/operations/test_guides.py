"""The examples of the tutorial and the guides work as they are printed. `pages.py` says how to write them."""
import contextlib
import os
import subprocess
import sys

import pytest
from harness import PROJECT, Agent, envoy_program, program, wait_until

from .default_deny import ALLOWING_EVERYTHING, NO_REQUEST_FAILED, RESTART
from .pages import Example, Shell, examples
from .tools import blocks


@pytest.fixture
def programs(binary, tmp_path_factory):
    """A folder at the front of the shell's PATH."""
    folder = tmp_path_factory.mktemp("programs")
    (folder / "consul").symlink_to(binary)
    (folder / "python3").symlink_to(os.path.realpath(sys.executable))
    for name, package in ("curl", "curl"), ("dig", "dnsutils"), ("jq", "jq"):
        (folder / name).symlink_to(program(name, f"Debian: {package}"))
    return folder


@pytest.fixture
def shell(own_network, programs, tmp_path):
    """In a network of its own, because the pages use the default ports."""
    with Shell(tmp_path, {"PATH": f"{programs}:{os.environ['PATH']}", "HOME": str(tmp_path), "TMPDIR": str(tmp_path)}) as shell:
        yield shell


@pytest.mark.duration(15)
def test_the_tutorial_leads_from_one_agent_to_a_secured_mesh(shell, programs):
    (programs / "envoy").symlink_to(envoy_program())
    shell.follow("docs/start/tutorial.md")


@pytest.mark.parametrize("guide", ["services", "keys", "key-history", "catalog-history", "mesh-changes", "sessions-and-locks", "watches", "prepared-queries"])
def test_the_examples_of_a_guide_print_what_it_shows(shell, binary, guide):
    page = f"docs/guides/{guide}.md"
    fragments = [f"-hcl={block}" for block in blocks(page, "hcl")]
    with Agent(binary, name="n1", arguments=fragments, tuned=False):
        shell.follow(page)


@pytest.mark.duration(10)
def test_the_guide_to_namespaces_leads_two_teams_to_an_intention(shell, binary):
    page = "docs/guides/namespaces.md"
    with contextlib.closing(Agent(binary, name="n1", arguments=[f"-hcl={blocks(page, 'hcl')[0]}"], tuned=False).start()) as agent:
        wait_until("a leader", lambda: agent.ask("/v1/status/leader"))
        shell.follow(page)


@pytest.mark.duration(10)
def test_the_guide_to_partitions_leads_to_an_agent_that_finds_an_exported_service(shell, binary):
    page = "docs/guides/partitions.md"
    with contextlib.closing(Agent(binary, name="n1", arguments=[f"-hcl={blocks(page, 'hcl')[0]}"], tuned=False).start()) as agent:
        wait_until("a leader", lambda: agent.ask("/v1/status/leader"))
        shell.follow(page)


@pytest.mark.extended
@pytest.mark.duration(40)
def test_the_guide_to_default_deny_gets_there_without_a_failed_request(shell):
    page = "docs/guides/default-deny.md"
    after_the_restart = "4. Check the result"
    for example in ALLOWING_EVERYTHING:
        shell.check(example)
    shell.follow(page, until=after_the_restart)
    shell.check(Example(RESTART))
    shell.follow(page, since=after_the_restart)
    shell.check(NO_REQUEST_FAILED)


@pytest.mark.extended
@pytest.mark.duration(20)
@pytest.mark.parametrize("proxy", ["envoy", "builtin"])
@pytest.mark.parametrize("name", ["peering", "partitions"])
def test_one_command_starts_an_example_with_several_clusters(shell, programs, binary, tmp_path, name, proxy):
    (tmp_path / "examples").symlink_to(PROJECT / "examples")
    (programs / "envoy").symlink_to(envoy_program())
    variables = {"PROXY": proxy, "PATH": f"{programs}:{os.environ['PATH']}", "TMPDIR": str(tmp_path)}
    with subprocess.Popen([PROJECT / "examples/start", f"--binary={binary}", name], env=variables, stdout=subprocess.PIPE) as example:
        try:
            assert example.stdout.readline().startswith(b"Running.")
            shell.follow(f"examples/{name}/README.md")
        finally:
            example.terminate()


def test_a_page_is_split_into_commands_and_their_output():
    page = "```sh\na\nb\n```\n```hcl\nc\n```\n```console\n$ d \\\n  e |\n  f\ng\nh\n$ i\n```\n"
    assert list(examples(page)) == [Example("a\nb\n"), Example("d \\\n  e |\n  f\n", "g\nh\n"), Example("i\n", "")]


@pytest.mark.parametrize("example", [
    Example("false\ntrue\n"),
    Example("false | cat\n"),
    Example("echo a; false\n", "a\n"),
    Example("echo a; echo b\n", "a\n"),
    Example("echo a >&2\n", ""),
    Example("echo abc\n", "a…d\n"),
], ids=["early failure", "failure in a pipe", "status", "more output", "error output", "wildcard"])
def test_an_example_that_is_wrong_fails(shell, example):
    with pytest.raises(AssertionError):
        shell.check(example)
