from pathlib import Path

import pytest
from harness import Missing, wait_until

from .release import Release
from .sandbox import Sandbox


@pytest.fixture(scope="session")
def debian(pytestconfig):
    folder = pytestconfig.getoption("debian")
    if not folder or not Path(folder).is_dir():
        raise Missing("there is no Debian root: run `make dist-test`, or pass --debian")
    return Path(folder).resolve()


@pytest.fixture(scope="session")
def release(pytestconfig):
    return Release(Path(pytestconfig.getoption("packages")).resolve())


@pytest.fixture(scope="session")
def package(release):
    return release.file("proconsul_*.deb")


@pytest.fixture(scope="session")
def symbols_package(package):
    return package.with_name(package.name.replace("proconsul_", "proconsul-dbgsym_"))


@pytest.fixture
def machine(debian, package, tmp_path):
    """A Debian that has just booted, with the package at /root/proconsul.deb."""
    with Sandbox(tmp_path, debian) as sandbox:
        wait_until("the end of booting", lambda: sandbox.attempt("systemctl is-system-running").stdout.strip() in ("running", "degraded"))
        sandbox.copy_in(package, "/root/proconsul.deb")
        yield sandbox
        print(sandbox.attempt("journalctl --no-pager --lines=40 --unit=consul").stdout)
