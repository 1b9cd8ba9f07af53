"""What an operator learns when the packaged agent crashes."""
import platform
import re
import subprocess
from pathlib import Path

from harness import PROJECT, get, program, wait_until

from .test_debian import AS_SINGLE_SERVER, INSTALL, unit, wait_for_leader

# The handler of GET /v1/kv/.
HANDLER = r"\$s\d+Proconsul[A-Za-z]+2KVO3get\w+"
ILLEGAL_INSTRUCTION = {"x86_64": b"\x0f\x0b", "aarch64": bytes(4)}


def crash(machine, debug_file):
    """Makes the first instruction of a handler an illegal one, and sends a request. Returns the journal once the agent is back."""
    wait_for_leader()
    agent = unit(machine, "MainPID")
    symbols = subprocess.check_output([program("nm", "Debian: binutils"), debug_file], text=True)
    offsets = [int(offset, 16) for offset in re.findall(rf"^(\w+) [tT] {HANDLER}$", symbols, re.MULTILINE)]
    assert offsets, "the handler has another name now"
    process = machine.path(f"/proc/{agent}")
    start = int(re.search(r"^(\w+)-.*/proconsul$", (process / "maps").read_text(), re.MULTILINE)[1], 16)
    with (process / "mem").open("r+b", buffering=0) as memory:
        for offset in offsets:
            memory.seek(start + offset)
            memory.write(ILLEGAL_INSTRUCTION[platform.machine()])
    assert get("http://127.0.0.1:8500/v1/kv/key")[0] == 0
    wait_until("another agent", lambda: unit(machine, "MainPID") not in (agent, "0"))
    return machine.run("journalctl --unit=consul --output=cat")


def crashed_thread(report):
    return report.rpartition('" crashed:\n')[2].partition("Thread ")[0]


def test_the_report_of_a_crash_leads_to_functions_and_lines(machine, package, symbols_package):
    debug_file = package.with_suffix(".debug")
    machine.run(f"{INSTALL}; {AS_SINGLE_SERVER}; systemctl start consul")
    journal = crash(machine, debug_file)
    assert "Illegal instruction" in journal
    assert "static KV.get(_:_:_:)" in crashed_thread(journal)

    # On another machine, with nothing but the journal and the file.
    symbolize = [machine.path("/usr/lib/proconsul/symbolize"), debug_file]
    frames = crashed_thread(subprocess.check_output(symbolize, input=journal, text=True))
    print(frames)
    file, line = re.search(r"KV\.get\(.*\n +at (\S+\.swift):(\d+)", frames).groups()
    (source,) = (PROJECT / "Sources/Subjects").rglob(file)
    assert "func get(" in source.read_text().splitlines()[int(line) - 1]
    assert len(re.findall(r"\.swift:[1-9]", frames)) > 5

    other_build = subprocess.run([symbolize[0], Path("/bin/sh")], input=journal, capture_output=True, text=True, check=False)
    assert (other_build.returncode, other_build.stdout) == (1, "")
    assert "another build" in other_build.stderr

    # The machine has no binutils, which only `symbolize` needs.
    machine.copy_in(symbols_package, "/root/symbols.deb")
    machine.run("dpkg --ignore-depends=binutils -i /root/symbols.deb")
    build = re.search(r"Build ID: (..)(\w+)", journal)
    assert machine.path(f"/usr/lib/debug/.build-id/{build[1]}/{build[2]}.debug").exists()


def test_an_agent_that_the_watchdog_finds_stuck_is_replaced(machine):
    """The crash handler takes the watchdog's signal, so the unit has to end the agent in another way."""
    machine.write("/etc/systemd/system/consul.service.d/test.conf", "[Service]\nWatchdogSec=2\n")
    machine.run(f"{INSTALL}; {AS_SINGLE_SERVER}; systemctl start consul")
    agent = unit(machine, "MainPID")
    machine.run(f"kill -STOP {agent}")
    wait_until("another agent", lambda: unit(machine, "MainPID") not in (agent, "0"), seconds=45)
    assert "Stacks requested: Aborted" in machine.run("journalctl --unit=consul --output=cat")
