"""A real Vault as the authority of a mesh, with policies that allow no more than the guide lists."""
import ssl
import subprocess
from pathlib import Path
from typing import Any, Self

from harness import (
    Client,
    Process,
    Response,
    conda_program,
    server_certificate,
    wait_until,
)

IP = "127.78.0.1"
ALL = '["create", "read", "update", "delete", "list"]'


class Vault:
    """Keeps its data in memory, and asks for a client certificate. Its own certificate does not name its address."""

    def __init__(self, binary: str, folder: Path) -> None:
        program = conda_program("vault")
        folder.mkdir()
        own = server_certificate(binary, folder)
        subprocess.run([binary, "tls", "cert", "create", "-client"], cwd=folder, check=True, capture_output=True)
        certificate, key = f"{folder}/dc1-client-consul-0.pem", f"{folder}/dc1-client-consul-0-key.pem"
        # The options of the provider that lead to this Vault.
        self.connection = {"Address": f"https://{IP}:8200", "CAFile": own["ca_file"], "CertFile": certificate, "KeyFile": key,
                           "TLSServerName": "server.dc1.consul"}
        self._tls = ssl.create_default_context(cafile=own["ca_file"])
        self._tls.load_cert_chain(certificate, key)
        self._tls.check_hostname = False
        self._token = self._unseal_key = ""
        (folder / "vault.hcl").write_text(f"""
            disable_mlock = true
            api_addr = "https://{IP}:8200"
            storage "inmem" {{}}
            listener "tcp" {{
              address = "{IP}:8200"
              tls_cert_file = "{own['cert_file']}"
              tls_key_file = "{own['key_file']}"
              tls_client_ca_file = "{own['ca_file']}"
              tls_require_and_verify_client_cert = true
            }}""")
        self.process = Process([program, "server", "-config=vault.hcl"], folder / "vault.log", folder, {"HOME": str(folder)})

    def __enter__(self) -> Self:
        wait_until("Vault listens", lambda: self.request("GET", "sys/seal-status").status == 200)
        keys = self.put("sys/init", secret_shares=1, secret_threshold=1)
        self._token, self._unseal_key = keys["root_token"], keys["keys"][0]
        self.unseal()
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def request(self, method: str, path: str, body: object = None) -> Response:
        with Client(IP, port=8200, tls=self._tls) as client:
            return client.call(method, f"/v1/{path}", body, headers={"X-Vault-Token": self._token})

    def call(self, method: str, path: str, body: object = None) -> Any:
        response = self.request(method, path, body)
        assert response.status in (200, 204), f"Vault answered {method} {path} with {response.status} {response.text}"
        return response.json()

    def put(self, path: str, /, **body: object) -> Any:
        return self.call("PUT", path, body)

    def data(self, path: str) -> Any:
        return self.call("GET", path)["data"]

    def seal(self) -> None:
        self.put("sys/seal")

    def unseal(self) -> None:
        self.put("sys/unseal", key=self._unseal_key)
        wait_until("Vault serves", lambda: self.request("GET", "sys/health").status == 200)

    def mounts(self) -> set[str]:
        return {path.rstrip("/") for path, mount in self.data("sys/mounts").items() if mount["type"] == "pki"}

    def make_root(self, path: str) -> None:
        """As the operators of Vault would."""
        self.put(f"sys/mounts/{path}", type="pki", config={"max_lease_ttl": "87600h"})
        self.put(f"{path}/root/generate/internal", common_name=f"{path} of the company", key_type="ec", ttl="87600h")

    def allow(self, policy: str, intermediate: str, root: str = "", *, creates_root: bool = False, cross_signs: bool = False) -> None:
        """Writes a policy for one datacenter."""
        rules = {"auth/token/lookup-self": '["read"]', "auth/token/renew-self": '["update"]', f"{intermediate}/*": ALL,
                 f"sys/mounts/{intermediate}": ALL, f"sys/mounts/{intermediate}/tune": '["update"]'}
        if root:
            rules |= {f"sys/mounts/{root}": '["read"]', f"{root}/root/sign-intermediate": '["update"]'}
        if creates_root:
            rules |= {f"sys/mounts/{root}": ALL, f"{root}/*": ALL}
        if cross_signs:
            rules[f"{root}/root/sign-self-issued"] = '["update", "sudo"]'
        self.put(f"sys/policies/acl/{policy}", policy="\n".join(f'path "{path}" {{ capabilities = {rule} }}' for path, rule in rules.items()))

    def token(self, policy: str, **options: object) -> str:
        return str(self.put("auth/token/create", policies=[policy], no_default_policy=True, **options)["auth"]["client_token"])
