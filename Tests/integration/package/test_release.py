"""The files of a release have the names that tools expect, agree with each other, and can be verified."""
import hashlib
import json
import os
import platform
import re
import subprocess
import zipfile

import pytest
import yaml
from cyclonedx.schema import SchemaVersion
from cyclonedx.validation.json import JsonStrictValidator
from harness import PROJECT, program

from .release import read_member

ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]


def run(*command, folder=None, **variables):
    return subprocess.run(command, cwd=folder, env=os.environ | variables, capture_output=True, text=True, check=False)


def shipped_digest(release):
    with zipfile.ZipFile(release.zip) as archive:
        return hashlib.sha256(archive.read("consul")).hexdigest()


def test_the_zip_and_its_checksum_are_named_and_laid_out_as_consuls(release, binary):
    consul, own = re.findall(r"(?m)^\w+ v(\S+)$", run(binary, "version").stdout)
    name = re.fullmatch(rf"consul_({consul}-proconsul\.{own}(-\d+-\d+)?)_linux_{ARCHITECTURE}\.zip", release.zip.name)
    assert name
    # The Ansible role takes the first word of what grep finds.
    found = run("grep", release.zip.name, release.folder / f"consul_{name[1]}_SHA256SUMS").stdout
    assert found == f"{hashlib.sha256(release.zip.read_bytes()).hexdigest()}  {release.zip.name}\n"
    with zipfile.ZipFile(release.zip) as archive:
        assert {file.filename: file.external_attr >> 16 for file in archive.infolist()} == {"consul": 0o100755, "LICENSE.txt": 0o100644}
        license_text = archive.read("LICENSE.txt").decode()
    assert license_text.startswith((PROJECT / "LICENSE").read_text()) and "The SwiftNIO Project" in license_text


def test_the_checksums_cover_every_file(release):
    sums = release.file("*_SHA256SUMS")
    others = sorted(file.name for file in release.folder.iterdir() if not file.name.startswith(sums.name))
    assert sorted(run("sha256sum", "--check", sums, folder=release.folder).stdout.splitlines()) == [f"{name}: OK" for name in others]


def test_the_packages_have_the_binary_of_the_zip_and_need_no_library(release, package, tmp_path):
    digests = run("rpm", f"--dbpath={tmp_path}", "--query", "--dump", "--package", release.file("*.rpm")).stdout
    assert re.search(rf"(?m)^/usr/bin/proconsul \d+ \d+ {shipped_digest(release)} ", digests)
    unpack = f"dpkg-deb --fsys-tarfile '{package}' | tar -xO ./usr/bin/proconsul | sha256sum"
    assert run("sh", "-c", unpack).stdout.split()[0] == shipped_digest(release)
    assert "lib" not in run("dpkg-deb", "--field", package, "Depends").stdout


def test_the_bill_of_materials_is_valid_and_describes_the_binary(release):
    text = release.file("*.cdx.json").read_text()
    assert JsonStrictValidator(SchemaVersion.V1_5).validate_str(text) is None
    bill = json.loads(text)
    assert bill["metadata"]["component"]["hashes"][0]["content"] == shipped_digest(release)
    purls = " ".join(component.get("purl", "") for component in bill["components"])
    assert "/swift-nio@" in purls and re.search("glibc|libc6", purls)


def test_the_chart_names_the_image_of_the_archive(release):
    (manifest,) = read_member(release.image, "index.json")["manifests"]
    image = read_member(release.chart, "proconsul/values.yaml")["image"]
    assert manifest["annotations"]["org.opencontainers.image.ref.name"] in (image, f"docker.io/{image}", f"docker.io/library/{image}")
    assert image.endswith(":" + read_member(release.chart, "proconsul/Chart.yaml")["appVersion"])


@pytest.mark.parametrize(("version", "tag"), [("0.7.0", "0.7.0"), ("0.7.0~20270105.093000", "0.7.0-20270105-093000")])
def test_the_chart_takes_the_name_of_a_registry_and_any_version(tmp_path, version, tag):
    variables = {"PATH": f"{os.environ['PATH']}:{PROJECT}/.build/helm/bin", "IMAGE_NAME": "registry.example:5000/team/mesh"}
    done = run(PROJECT / "packaging/kubernetes/build", tmp_path, PACKAGE_VERSION=version, **variables)
    assert done.returncode == 0, done.stderr
    assert read_member(tmp_path / f"proconsul-{tag}.tgz", "proconsul/values.yaml")["image"] == f"registry.example:5000/team/mesh:{tag}"


def test_a_folder_with_earlier_files_is_refused(binary, tmp_path):
    (tmp_path / "proconsul_0.4.3_amd64.deb").touch()
    done = run(PROJECT / "packaging/build", binary, tmp_path)
    assert (done.returncode, len(list(tmp_path.iterdir()))) == (1, 1) and "not empty" in done.stderr


def test_the_checksums_are_signed_if_there_is_a_key(tmp_path):
    def gpg(*arguments):
        return run(program("gpg", "Debian: gpg"), "--batch", *arguments, GNUPGHOME=str(keys)).returncode

    def write_checksums(key):
        return run(PROJECT / "packaging/checksums", folder, GNUPGHOME=str(keys), SIGNING_KEY=key).returncode

    keys, folder = tmp_path / "keys", tmp_path / "release"
    keys.mkdir(0o700)
    folder.mkdir()
    (folder / "consul_7_linux_amd64.zip").write_text("first")
    assert gpg("--passphrase=", "--quick-generate-key", "release@example.org", "ed25519") == 0
    assert write_checksums("release@example.org") == 0
    sums, signature = folder / "consul_7_SHA256SUMS", folder / "consul_7_SHA256SUMS.sig"
    assert gpg("--verify", signature, sums) == 0
    sums.write_text(sums.read_text().replace("amd64", "arm64"))
    assert gpg("--verify", signature, sums) != 0

    assert write_checksums("absent@example.org") != 0
    # No signature of earlier checksums stays behind.
    assert write_checksums("") == 0
    assert not signature.exists() and sums.read_text().split()[1:] == ["consul_7_linux_amd64.zip"]

    (folder / "consul_8_linux_arm64.zip").touch()
    assert write_checksums("") == 1


def test_the_workflow_writes_one_signed_file_of_checksums_for_both_architectures(tmp_path):
    def bash(script, **variables):
        return subprocess.check_output(["bash", "-euo", "pipefail", "-c", script], cwd=tmp_path, env=os.environ | variables, text=True)

    workflow = yaml.safe_load((PROJECT / ".github/workflows/release.yml").read_text())
    (step,) = [it for it in workflow["jobs"]["publish"]["steps"] if "PRIVATE_KEY" in it.get("env", {})]
    (tmp_path / "packaging").symlink_to(PROJECT / "packaging")
    key = bash("""
        mkdir -m 0700 owner runner
        for part in amd64 arm64; do
          mkdir -p parts/$part
          touch parts/$part/{consul_7_linux_$part.zip,chart.tgz}
          packaging/checksums parts/$part
        done
        gpg --homedir owner --batch --passphrase= --quick-generate-key release@example.org ed25519
        gpg --homedir owner --armor --export-secret-keys""")
    bash(step["run"], PRIVATE_KEY=key, GNUPGHOME=str(tmp_path / "runner"))
    checked = bash("cd dist; gpg --homedir ../owner --verify *_SHA256SUMS.sig *_SHA256SUMS; sha256sum --check *_SHA256SUMS")
    assert checked == "chart.tgz: OK\nconsul_7_linux_amd64.zip: OK\nconsul_7_linux_arm64.zip: OK\n"
