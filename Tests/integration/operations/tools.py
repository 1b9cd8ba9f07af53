"""Settings, and the commands of operators."""
import re

from harness import PROJECT, Agent, wait_until_passes

ROOT = "5ec7e700-0000-4000-8000-000000000001"
ACL = {"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": ROOT, "agent": ROOT}}}
# Failures are noticed within a few seconds.
QUICK_GOSSIP = {"gossip_lan": {"probe_interval": "750ms", "probe_timeout": "500ms"}}


def command(agent: Agent, line: str) -> tuple[int, str]:
    """Exit code and output."""
    done = agent.cli(*line.split(), check=False)
    return done.returncode, done.stdout + done.stderr


def finds(agent: Agent, text: str, code: int, line: str = "operator diagnose") -> None:
    """Waits until a command prints a text and ends with a code."""
    def check() -> None:
        status, output = command(agent, line)
        assert status == code and text in output, f"status {status}:\n{output}"

    wait_until_passes(f"`{line}` says '{text}'", check)


def blocks(page: str, language: str) -> list[str]:
    """The code in a page of the documentation."""
    return re.findall(rf"^```{language}\n(.*?)^```", (PROJECT / page).read_text(), re.DOTALL | re.MULTILINE)
