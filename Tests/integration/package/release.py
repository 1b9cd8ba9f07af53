"""The files that packaging/build has written."""
import tarfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml
from harness import Missing


@dataclass(frozen=True)
class Release:
    folder: Path

    def file(self, pattern: str) -> Path:
        found = list(self.folder.glob(pattern))
        if len(found) != 1:
            raise Missing(f"there is not exactly one {pattern} to test: run `make test-dist`, or pass --packages")
        return found[0]

    @property
    def zip(self) -> Path:
        return self.file("consul_*.zip")

    @property
    def image(self) -> Path:
        return self.file("proconsul_*.oci.tar")

    @property
    def chart(self) -> Path:
        return self.file("proconsul-*.tgz")


def read_member(archive: Path, name: str) -> Any:
    """A file of YAML or JSON in a tar archive."""
    with tarfile.open(archive) as members:
        file = members.extractfile(name)
        assert file
        return yaml.safe_load(file)
