"""Programs that generate load, and what they report."""
import functools
import re
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from harness import program

from .measure import Figures, percentile

MILLISECONDS = {"us": 0.001, "ms": 1, "s": 1000}

# Removed when this process ends.
_folder = tempfile.TemporaryDirectory(prefix="bench-")


class Load(NamedTuple):
    per_s: float
    p99_ms: float

    def figures(self, prefix: str = "") -> Figures:
        return {f"{prefix}per_s": self.per_s, f"{prefix}p99_ms": self.p99_ms}


def output_of(*command: str) -> str:
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    assert result.returncode == 0, f"{Path(command[0]).name} ended with status {result.returncode}: {result.stdout}{result.stderr}"
    return result.stdout


def find(pattern: str, text: str) -> re.Match[str]:
    match = re.search(pattern, text)
    assert match, f"no {pattern} in {text}"
    return match


@functools.cache
def compiled(name: str) -> str:
    """The path of one of the C programs of this folder."""
    path = f"{_folder.name}/{name}"
    output_of(program("gcc", "Debian: gcc"), "-O2", "-o", path, str(Path(__file__).with_name(f"{name}.c")))
    return path


def _file(name: str, text: str) -> str:
    path = Path(_folder.name, name)
    path.write_text(text)
    return str(path)


def wrk(url: str, seconds: int, *, connections: int = 64, threads: int = 2, script: str = "", header: str = "") -> Load:
    """HTTP/1.1 requests, which all have to succeed. `script` is Lua."""
    command = [program("wrk", "Debian: wrk"), f"-t{threads}", f"-c{connections}", f"-d{seconds}s", "--latency", "--timeout=10s"]
    if script:
        command += ["-s", _file("script.lua", script)]
    if header:
        command += ["-H", header]
    text = output_of(*command, url)
    assert "Non-2xx" not in text and "Socket errors" not in text, text
    p99 = find(r" 99%\s+([\d.]+)(us|ms|s)", text)
    return Load(float(find(r"Requests/sec:\s+([\d.]+)", text)[1]), float(p99[1]) * MILLISECONDS[p99[2]])


def writes(folder: str, keys: int, size: int, *, is_changing: bool = False) -> str:
    """A script for `wrk` that writes `size` bytes to each of so many keys in turn. Unless `is_changing`, always the same ones."""
    value = f'string.format("%020d", number) .. string.rep("x", {size - 20})' if is_changing else f'string.rep("x", {size})'
    return f"""
local number = 0
request = function()
  number = number + 1
  return wrk.format("PUT", "/v1/kv/{folder}/" .. (number % {keys}), nil, {value})
end"""


class Exchange(NamedTuple):
    """One request of h2load. Times are in microseconds, and `began` counts from 1970."""

    began: int
    took: int


def h2load(*arguments: str) -> tuple[str, list[Exchange]]:
    """What it prints, and its requests, which all have to succeed."""
    log = _file("times", "")
    text = output_of(program("h2load", "Debian: nghttp2-client"), f"--log-file={log}", *arguments)
    assert " 0 failed" in text, text
    assert "--h1" in arguments or "Application protocol: h2" in text, text
    rows = (line.split() for line in Path(log).read_text().splitlines())
    return text, [Exchange(int(began), int(took)) for began, _, took in rows]


def _load_of(exchanges: Sequence[Exchange], seconds: int) -> Load:
    return Load(len(exchanges) / seconds, percentile([exchange.took for exchange in exchanges], 99) / 1000)


def https_reads(urls: Sequence[str], seconds: int, *, is_http2: bool, token: str = "") -> Load:
    """64 requests at a time: with HTTP/2 on four connections, and with HTTP/1.1 on one each."""
    shape = ["-c4", "-m16"] if is_http2 else ["--h1", "-c64"]
    header = ["-H", f"x-consul-token: {token}"] if token else []
    _, exchanges = h2load(f"-D{seconds}", "-t2", *shape, *header, "-i", _file("urls", "\n".join(urls)))
    return _load_of(exchanges, seconds)


def grpc_calls(url: str, seconds: int, calls: int) -> Load:
    """So many calls at a time over at most four connections, with 100 bytes each way."""
    message = _file("message", "\0\0\0\0\x64" + "x" * 100)
    text, exchanges = h2load(f"-D{seconds}", f"-c{min(calls, 4)}", f"-m{max(calls // 4, 1)}", "-d", message,
                             "-H", "content-type: application/grpc", "-H", "te: trailers", url)
    # A proxy reports errors of gRPC with status 200, but without a message.
    assert int(find(r"\((\d+)\) data", text)[1]) >= 100 * len(exchanges), text
    return _load_of(exchanges, seconds)


def _dnsperf(ip: str, questions: Sequence[str], seconds: int, outstanding: int, *more: str) -> str:
    path = _file("questions", "".join(f"{question}\n" for question in questions))
    text = output_of(program("dnsperf", "Debian: dnsperf"), "-s", ip, "-p", "8600", "-d", path, "-l", str(seconds),
                     "-c", "8", "-q", str(outstanding), *more)
    assert float(find(r"NOERROR \d+ \(([\d.]+)%\)", text)[1]) >= 99, text[-2000:]
    return text


def dnsperf(ip: str, questions: Sequence[str], seconds: int, outstanding: int = 200) -> Figures:
    """Asks the questions in turn on port 8600. At least 99 % of the answers have to be free of errors."""
    text = _dnsperf(ip, questions, seconds, outstanding)
    return {
        "per_s": float(find(r"Queries per second:\s+([\d.]+)", text)[1]),
        "lost_pct": float(find(r"Queries lost:\s+\d+ \(([\d.]+)%\)", text)[1]),
    }


def dns_p99_ms(ip: str, questions: Sequence[str], seconds: int, outstanding: int) -> float:
    """A run of its own, because printing the time of each answer slows dnsperf down."""
    text = _dnsperf(ip, questions, seconds, outstanding, "-v")
    return percentile([float(time) for time in re.findall(r"^> \w+ \S+ \w+ ([\d.]+)$", text, re.MULTILINE)], 99) * 1000
