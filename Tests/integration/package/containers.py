"""Runs the image with runc and the settings that Docker would use."""
import itertools
import json
import shlex
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path

from harness import Process, program

from .sandbox import Sandbox

DOCKER_CAPABILITIES = [f"CAP_{name}" for name in [
    "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "NET_RAW", "SETFCAP", "SETGID",
    "SETPCAP", "SETUID", "SYS_CHROOT"]]


class Container:
    def __init__(self, sandbox: Sandbox, name: str, log: Path) -> None:
        self._sandbox = sandbox
        self._name = name
        self.process = Process(sandbox.command(f"exec runc run --bundle /run/bundles/{name} {name}"), log)

    def execute(self, script: str) -> subprocess.CompletedProcess[str]:
        return self._sandbox.attempt(f"runc exec {self._name} sh -ec {shlex.quote(script)}")

    def output_at_exit(self) -> str:
        self.process.wait(60)
        return self.process.output()

    def send(self, signal: str) -> None:
        """To process 1, if it still runs."""
        self._sandbox.attempt(f"runc kill {self._name} {signal}")


class Image:
    def __init__(self, sandbox: Sandbox, archive: Path, logs: Path) -> None:
        program("buildah", "buildah")
        program("runc", "runc")
        self._sandbox = sandbox
        self._logs = logs
        self._numbers = itertools.count()
        self.containers: list[Container] = []
        sandbox.run(f"buildah tag $(buildah pull --quiet oci-archive:{archive}) proconsul")
        self.config = json.loads(sandbox.run("buildah inspect --type=image proconsul"))["OCIv1"]["config"]

    def run(self, arguments: Sequence[str] = (), *, variables: Mapping[str, str] | None = None, mounts: Mapping[str, Path] | None = None,
            entrypoint: Sequence[str] = (), user: tuple[int, int] = (0, 0), read_only: bool = False) -> Container:
        """It shares the test's network. A destination in `mounts` may end in `:ro`."""
        name = f"container-{next(self._numbers)}"
        root = self._sandbox.run(f"buildah mount $(buildah from --pull-never --name={name} proconsul)")
        spec = json.loads(self._sandbox.run(f"mkdir -p /run/bundles/{name}; cd /run/bundles/{name}; runc spec; cat config.json"))
        spec["root"] = {"path": root, "readonly": read_only}
        granted = DOCKER_CAPABILITIES if user[0] == 0 else []
        spec["process"] = {
            "args": [*(entrypoint or self.config["Entrypoint"]), *(arguments or self.config["Cmd"])],
            "env": self.config["Env"] + [f"{key}={value}" for key, value in (variables or {}).items()],
            "cwd": "/",
            "user": {"uid": user[0], "gid": user[1]},
            "capabilities": {"bounding": DOCKER_CAPABILITIES, "permitted": granted, "effective": granted},
        }
        spec["linux"]["namespaces"] = [{"type": kind} for kind in ("pid", "ipc", "uts", "mount")]
        for destination, source in (mounts or {}).items():
            path, _, mode = destination.partition(":")
            spec["mounts"].append({"destination": path, "type": "bind", "source": str(source), "options": ["bind", mode or "rw"]})
        self._sandbox.write(f"/run/bundles/{name}/config.json", json.dumps(spec))
        self.containers.append(Container(self._sandbox, name, self._logs / f"{name}.log"))
        return self.containers[-1]

    def remove_containers(self) -> None:
        while self.containers:
            container = self.containers.pop()
            container.send("KILL")
            print(container.output_at_exit()[-2000:])
