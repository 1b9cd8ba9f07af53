#!/usr/bin/env python3
"""Prints how many values files of a folder the Helm chart accepts with only their images changed, and why it refuses the others."""
import argparse
import re
import subprocess
from collections import Counter
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[2]
OWN_IMAGES = "--set=global.image=,server.image=,client.image="


def render(helm: Path, values: Path) -> subprocess.CompletedProcess[str]:
    chart = PROJECT / "packaging/kubernetes/chart"
    return subprocess.run([helm, "template", "consul", chart, "--namespace=consul", f"--values={values}", OWN_IMAGES],
                          capture_output=True, text=True, check=False)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--helm", type=Path, default=PROJECT / ".build/conda/bin/helm")
    parser.add_argument("--output", type=Path, help="a folder for the manifests, to try them with kubectl apply --dry-run=server")
    arguments = parser.parse_args()
    files = sorted(path for path in arguments.folder.iterdir() if path.suffix in (".yaml", ".yml"))
    if not files:
        parser.error(f"{arguments.folder} has no YAML files")
    accepted = 0
    notes: Counter[str] = Counter()
    for path in files:
        done = render(arguments.helm, path)
        if done.returncode != 0:
            refused = re.findall(r"^- (\S+): ", done.stderr, re.MULTILINE)
            print(f"Refused {path.name}: {', '.join(refused) or done.stderr.strip()}")
            continue
        accepted += 1
        notes.update(re.findall(r"^# - (\S+): ", done.stdout, re.MULTILINE))
        if arguments.output:
            arguments.output.mkdir(parents=True, exist_ok=True)
            (arguments.output / path.name).write_text(done.stdout)
    print("Notes:", ", ".join(f"{name} ({count})" for name, count in notes.most_common()) or "none")
    print(f"Accepted {accepted} of {len(files)} files ({accepted / len(files):.0%}).")


if __name__ == "__main__":
    main()
