"""A real Kubernetes with the image, and the installation in it."""
import base64
import contextlib
import json
import os
import ssl
import subprocess
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from harness import Process, namespaces, program, wait_until, wait_until_passes
from harness.programs import conda_program
from package.release import Release, read_member
from package.sandbox import Sandbox

# Pods start one after the other on two cores.
PATIENCE = 240.0

Object = dict[str, Any]


class Kubernetes:
    """Its scripts find the packaged chart at $CHART."""

    def __init__(self, sandbox: Sandbox, folder: Path, chart: Path, helm: str) -> None:
        self.image: str = read_member(chart, "proconsul/values.yaml")["image"]
        self.sandbox = sandbox
        self.folder = folder
        programs = Path(conda_program("kubelet")).resolve().parent
        self.environment = {"PATH": f"{folder}/bin:{os.environ['PATH']}", "KUBECONFIG": f"{folder}/kubeconfig", "HOME": str(folder),
                            "CHART": str(chart)}
        # Only these: the folder has other versions of programs that the system has, too.
        (folder / "bin").mkdir()
        for name in [path.name for path in programs.glob("kube*")] + ["coredns", "etcd"]:
            (folder / "bin" / name).symlink_to(conda_program(name))
        (folder / "bin/helm").symlink_to(helm)

    def attempt(self, script: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run(["bash", "-ec", script], input=stdin, env=self.environment, cwd=self.folder, capture_output=True, text=True,
                              check=False, timeout=PATIENCE + 60)

    def run(self, script: str, stdin: str = "") -> str:
        done = self.attempt(script, stdin)
        assert done.returncode == 0, f"{script}\n{done.stdout}{done.stderr}"
        return done.stdout.strip()

    def apply(self, *objects: Object) -> None:
        self.run("kubectl apply -f -", json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    def get(self, what: str) -> Any:
        return json.loads(self.run(f"kubectl get --output=json {what}"))

    def pods(self, app: str) -> list[Object]:
        return list(self.get(f"pods --selector=app={app}")["items"])

    def await_rollout(self, what: str, namespace: str = "default") -> None:
        self.run(f"kubectl --namespace={namespace} rollout status --timeout={PATIENCE:g}s {what}")

    def await_installation(self) -> None:
        self.await_rollout("statefulset/consul-server", "consul")
        self.await_rollout("deployment/consul-controller", "consul")

    def execute(self, app: str, script: str, namespace: str = "default") -> subprocess.CompletedProcess[str]:
        """In the container of a Deployment that has its name."""
        return self.attempt(f"kubectl --namespace={namespace} exec --stdin deployment/{app} --container={app} -- sh", script)

    def secret(self, name: str, key: str, namespace: str = "consul") -> str:
        return base64.b64decode(self.get(f"--namespace={namespace} secret/{name}")["data"][key]).decode()

    def controller_log(self, namespace: str = "consul") -> str:
        return self.run(f"kubectl --namespace={namespace} logs --selector=component=controller --tail=-1")

    @contextlib.contextmanager
    def without_api_server(self) -> Iterator[None]:
        (self.folder / "pause").touch()
        self.sandbox.run("pkill -KILL -x kube-apiserver")
        try:
            yield
        finally:
            (self.folder / "pause").unlink()
            wait_until("the API server", lambda: self.attempt("kubectl get --raw /readyz").returncode == 0)

    def describe(self) -> str:
        return self.attempt("""
            set +e
            kubectl get pods --all-namespaces --output=wide
            kubectl get events --all-namespaces --field-selector=type=Warning | tail -n 20
            for namespace in $(kubectl get namespaces --output=name); do
              kubectl --namespace=${namespace#*/} logs --selector=app=consul --all-containers --prefix --tail=25 --ignore-errors
              kubectl --namespace=${namespace#*/} logs --selector=app!=consul --all-containers --prefix --tail=10 --ignore-errors | tail -n 80
            done""").stdout


class Servers:
    """The HTTP API of the installation, with the management token."""

    def __init__(self, kubernetes: Kubernetes, namespace: str = "consul") -> None:
        self.url = f"https://{kubernetes.get(f'--namespace={namespace} service/consul-api')['spec']['clusterIP']}:8501"
        self.token = kubernetes.secret("consul-bootstrap-acl-token", "token", namespace)
        self.authority = kubernetes.secret("consul-ca-cert", "tls.crt", namespace)
        self._tls = ssl.create_default_context(cadata=self.authority)
        self._tls.check_hostname = False
        # kube-proxy refuses connections to the Service for a moment after its first pod has become ready.
        wait_until_passes("the Service of the servers", lambda: self.get("/v1/status/leader"))

    def call(self, method: str, path: str, body: object = None) -> Any:
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, {"X-Consul-Token": self.token}, method=method)
        with urllib.request.urlopen(request, context=self._tls, timeout=20) as response:
            return json.load(response)

    def get(self, path: str) -> Any:
        return self.call("GET", path)

    def instances(self, service: str, parameters: str = "") -> list[Object]:
        return [entry["Service"] for entry in self.get(f"/v1/health/service/{service}?{parameters}")]

    def tokens(self, service: str) -> list[Object]:
        return list(self.get(f"/v1/acl/tokens?servicename={service}"))


@contextlib.contextmanager
def running_kubernetes(release: Release, folder: Path, helm: str) -> Iterator[Kubernetes]:
    for name, source in [("buildah", "buildah"), ("containerd", "containerd"), ("busybox", "busybox-static"), ("nft", "nftables")]:
        program(name, source)
    with namespaces.own_network(), Sandbox(folder) as sandbox:
        kubernetes = Kubernetes(sandbox, folder, release.chart, helm)
        script = f"PATH={folder}/bin:$PATH exec {Path(__file__).with_name('node.sh')} {folder} {release.image}"
        node = Process(sandbox.command(script), folder / "node.log")
        try:
            wait_until("Kubernetes", lambda: not node.is_running or (folder / "ready").exists(), PATIENCE)
            assert node.is_running, node.output()
            yield kubernetes
        finally:
            node.kill()
            node.wait()
