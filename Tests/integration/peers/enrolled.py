"""A client agent of an enrolled datacenter that requires client certificates, as docs/operating/tls.md sets it up."""
import contextlib
from pathlib import Path

from harness import Agent
from harness.agent import Config
from harness.secured import enrolled_https_client
from operations.tools import blocks

PAGE = "docs/operating/tls.md"


def enrolled_agent(binary: str, folder: Path, prefix: str, config: Config | None = None) -> contextlib.AbstractContextManager[Agent]:
    """Its ports are those of the guide for Nomad."""
    [commands], [authority] = blocks(PAGE, "sh"), blocks(PAGE, "hcl")
    files = [blocks("docs/guides/nomad.md", "hcl")[0], authority.replace("/etc/consul.d", str(folder))]
    return enrolled_https_client(binary, folder, prefix, commands, files, config)
