"""Packages that ours replaces. They have the paths and the habits of the originals, which tests cannot download."""
import shutil
import subprocess
from pathlib import Path

CONSUL_UNIT = """\
[Service]
User=consul
EnvironmentFile=-/etc/consul.d/consul.env
ExecStart=/usr/bin/consul agent -config-dir=/etc/consul.d/
[Install]
WantedBy=multi-user.target
"""
# Removing it stops the agent, and purging it deletes the user.
CONSUL_SCRIPTS = {
    "preinst": "id consul > /dev/null 2>&1 || useradd --system --user-group --home-dir /etc/consul.d --shell /bin/false consul",
    "postinst": "mkdir -p /opt/consul; chown -R consul:consul /opt/consul /etc/consul.d; systemctl daemon-reload",
    "prerm": '[ "$1" != remove ] || systemctl stop consul',
    "postrm": '[ "$1" != purge ] || userdel consul; systemctl daemon-reload',
}
CONSUL_FILES = {
    "etc/consul.d/consul.hcl": '# As shipped by the stand-in.\ndata_dir = "/opt/consul"\n',
    "etc/consul.d/consul.env": "",
    "usr/lib/systemd/system/consul.service": CONSUL_UNIT,
}
# Removing it stops the agent and disables the unit.
CONSUL_SPEC = f"""
%files
/usr/bin/consul
/usr/lib/systemd/system/consul.service
%config(noreplace) /etc/consul.d/*
%pre
{CONSUL_SCRIPTS["preinst"]}
%post
{CONSUL_SCRIPTS["postinst"]}
%preun
[ "$1" != 0 ] || systemctl disable --now consul
"""
SINGLE_SERVER_OF_0_2 = 'data_dir = "/var/lib/consul"\nserver = true\nbootstrap_expect = 1\nbind_addr = "127.0.0.1"\n'


def consul_package(folder: Path, consul: str) -> Path:
    """HashiCorp's, with a real Consul in it."""
    (folder / "root/usr/bin").mkdir(parents=True)
    shutil.copy(consul, folder / "root/usr/bin/consul")
    return _build(folder, "consul", "1.21.4-1", CONSUL_FILES, CONSUL_SCRIPTS)


def consul_rpm(folder: Path) -> Path:
    """HashiCorp's, with a program that only waits."""
    _write(folder / "root", CONSUL_FILES | {"usr/bin/consul": "#!/bin/sh\nexec sleep infinity\n"}, {"consul"})
    return _build_rpm(folder, "consul", "", f"%install\ncp -a {folder}/root/. %{{buildroot}}\n{CONSUL_SPEC}")


def base_system_rpm(folder: Path) -> Path:
    """Tells the rpm of a Debian what a minimal RHEL has."""
    return _build_rpm(folder, "base", "Provides: /bin/sh /usr/sbin/groupadd /usr/sbin/useradd coreutils findutils grep sed", "%files")


def package_of_0_2(folder: Path) -> Path:
    """Our own release 0.2, without its binary. Its consul.hcl was a conffile, and made a server."""
    postinst = "useradd --system --user-group consul; install -d -o consul -g consul /var/lib/consul"
    return _build(folder, "proconsul", "0.2.0", {"etc/consul.d/consul.hcl": SINGLE_SERVER_OF_0_2}, {"postinst": postinst})


def _write(root: Path, files: dict[str, str], executables: set[str]) -> None:
    for path, text in files.items():
        file = root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(0o755 if file.name in executables else 0o644)


def _build_rpm(folder: Path, name: str, fields: str, sections: str) -> Path:
    spec = folder / f"{name}.spec"
    spec.write_text(f"Name: {name}\nVersion: 1.21.4\nRelease: 1\nSummary: stand-in\nLicense: none\n{fields}\n%description\n{sections}\n")
    macros = [f"_topdir {folder}", f"_rpmdir {folder}", f"_build_name_fmt {name}.rpm", "_binary_payload w1.gzdio"]
    subprocess.run(["rpmbuild", "--quiet", "-bb", f"--dbpath={folder}/database", *(f"--define={macro}" for macro in macros), spec], check=True)
    return folder / f"{name}.rpm"


def _build(folder: Path, name: str, version: str, files: dict[str, str], scripts: dict[str, str]) -> Path:
    control = {
        "control": f"Package: {name}\nVersion: {version}\nArchitecture: all\nMaintainer: Test <test@example.org>\nDescription: stand-in\n",
        "conffiles": "".join(f"/{path}\n" for path in files if path.startswith("etc/")),
        **{script: f"#!/bin/sh\n{text}\n" for script, text in scripts.items()},
    }
    _write(folder / "root", files | {f"DEBIAN/{file}": text for file, text in control.items()}, set(scripts))
    package = folder / f"{name}.deb"
    subprocess.run(["dpkg-deb", "--root-owner-group", "-Znone", "--build", folder / "root", package], check=True, capture_output=True)
    shutil.rmtree(folder / "root")
    return package
