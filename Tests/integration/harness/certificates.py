"""Certificates for agents, made by their own `tls` command."""
import subprocess
from pathlib import Path


def server_certificate(binary: str, folder: Path, *arguments: str) -> dict[str, str]:
    """Makes an authority and a certificate for the servers of dc1 and 127.0.0.1; returns the options that name the files.

    `arguments` are those of `tls cert create`, such as `-additional-ipaddress=127.0.0.2`.
    """
    for command in ["ca", "create"], ["cert", "create", "-server", *arguments]:
        subprocess.run([binary, "tls", *command], cwd=folder, check=True, capture_output=True)
    return {
        "ca_file": str(folder / "consul-agent-ca.pem"),
        "cert_file": str(folder / "dc1-server-consul-0.pem"),
        "key_file": str(folder / "dc1-server-consul-0-key.pem"),
    }
