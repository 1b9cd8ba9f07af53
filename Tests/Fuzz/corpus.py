#!/usr/bin/env python3
"""Replays the corpus of each fuzz target, or lets libFuzzer search from it and keeps the inputs that reach new code.

An input that crashes, hangs, takes too much memory or breaks a promise is saved in .build/fuzz-findings;
`FUZZER --TARGET FILE` repeats it.
"""
import argparse
import base64
import concurrent.futures
import os
import pathlib
import subprocess
import sys
import tempfile

CORPUS = pathlib.Path(__file__).resolve().parent / "Corpus"
FINDINGS = CORPUS.parents[2] / ".build/fuzz-findings"
# The code is instrumented and not optimised, and other programs may be running: seconds, and megabytes.
LIMITS = ["-timeout=60", "-rss_limit_mb=3000"]
# Bytes. Inputs up to the first length are tried, and those up to the second are kept in the repository.
LONGEST_TRIED = 256 << 10
LONGEST_KEPT = 16 << 10


class Target:
    def __init__(self, fuzzer: str, name: str, folder: pathlib.Path) -> None:
        """Puts the seeds and the corpus into the folder."""
        self.command = [fuzzer, f"--{name}", *LIMITS, f"-artifact_prefix={FINDINGS}/{name}-"]
        self.file = CORPUS / f"{name}.base64"
        self.inputs = folder / "inputs"
        self.inputs.mkdir()
        self.run([fuzzer, "--seeds", name, str(self.inputs)])
        for number, line in enumerate(self.file.read_text().splitlines() if self.file.exists() else []):
            (self.inputs / str(number)).write_bytes(base64.b64decode(line, validate=True))

    @staticmethod
    def run(command: list[str]) -> str:
        # Swift's backtracer can outlive a fuzzer that crashed, and would keep the pipe open. The sanitizer prints the stack.
        environment = os.environ | {"SWIFT_BACKTRACE": "enable=no"}
        return subprocess.check_output(command, stderr=subprocess.STDOUT, text=True, errors="replace", env=environment)

    def replay(self) -> str:
        if not self.file.exists():
            raise FileNotFoundError(f"{self.file} is missing: `make fuzz` makes it")
        return self.run([*self.command, "-runs=0", str(self.inputs)])

    def search(self, seconds: int) -> str:
        dictionary = self.inputs.with_suffix(".dict")
        options = [f"-max_total_time={seconds}", f"-max_len={LONGEST_TRIED}"]
        if dictionary.stat().st_size:
            options.append(f"-dict={dictionary}")
        try:
            return self.run([*self.command, *options, str(self.inputs)])
        finally:
            self.keep_inputs()

    def keep_inputs(self) -> None:
        """Writes the corpus anew. An input that fails is not among them: libFuzzer saves it elsewhere."""
        kept = self.inputs.with_name("kept")
        kept.mkdir()
        # By edges alone, not by how often they are taken, which would keep ten times as many.
        self.run([*self.command, "-set_cover_merge=1", "-use_counters=0", str(kept), str(self.inputs)])
        inputs = sorted(file.read_bytes() for file in kept.iterdir() if file.stat().st_size <= LONGEST_KEPT)
        self.file.write_bytes(b"".join(base64.b64encode(data) + b"\n" for data in inputs))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("fuzzer")
    parser.add_argument("targets", nargs="*", help="by default all")
    parser.add_argument("--seconds", type=int, help="search for so long for each target, one on each core")
    arguments = parser.parse_args()
    FINDINGS.mkdir(exist_ok=True)

    def passes(name: str) -> bool:
        with tempfile.TemporaryDirectory() as folder:
            try:
                target = Target(arguments.fuzzer, name, pathlib.Path(folder))
                output = target.search(arguments.seconds) if arguments.seconds else target.replay()
            except subprocess.CalledProcessError as failure:
                print(f"FAILED {name}:\n{failure.output[-12000:]}", flush=True)
                return False
        print(f"{name}:", *[line for line in output.splitlines() if "\tDONE" in line], flush=True)
        return True

    names = arguments.targets or Target.run([arguments.fuzzer, "--list"]).split()
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        return 0 if all(list(pool.map(passes, names))) else 1


if __name__ == "__main__":
    sys.exit(main())
