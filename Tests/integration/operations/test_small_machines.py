"""The binary needs nothing from the machine, and keeps within the share of it that it is given."""
import json
import os
import re
import shlex
import signal
import subprocess
import time
from pathlib import Path

import pytest
from harness import PROJECT, Agent, program, wait_until

IP = "127.152.0.1"


def after_mounting(script):
    """A wrapper that runs its command in a mount namespace of its own."""
    return ["unshare", "--mount", "sh", "-ec", f'{script}; exec "$@"', "sh"]


WITHOUT_PROC = after_mounting("mount -t tmpfs none /proc; mount -t tmpfs none /sys")


def event_loops(agent):
    return sum(file.read_text().startswith("NIO-ELT") for file in Path(f"/proc/{agent.process.pid}/task").glob("*/comm"))


def test_the_binary_is_static_and_position_independent(binary):
    headers = subprocess.check_output([program("readelf", "Debian: binutils"), "--file-header", "--segments", "--dynamic", binary], text=True)
    assert re.search(r"Type: +DYN", headers)
    assert "INTERP" not in headers and "NEEDED" not in headers


def test_users_and_hosts_are_found_without_loading_a_library(binary, tmp_path):
    calls = tmp_path / "calls"
    socket = tmp_path / "http.sock"
    config = {"addresses": {"http": f"{IP} unix://{socket}"}, "unix_sockets": {"user": "nobody"}, "retry_join": ["nobody.invalid"],
              "check": {"name": "by-name", "tcp": "localhost:http", "interval": "1s"}}
    strace = [program("strace", "Debian: strace"), "--daemonize", "--follow-forks", "--seccomp-bpf", "--trace=openat", f"--output={calls}"]
    with Agent(binary, IP, config, wrapper=strace) as agent:
        wait_until("the check has run", lambda: agent.get("/v1/agent/checks")["by-name"]["Output"])
        assert socket.owner() == "nobody"
    opened = calls.read_text()
    assert "/etc/passwd" in opened
    assert re.findall(r'"[^"]*(?:\.so\b|nsswitch|gconv)[^"]*"', opened) == []


def test_the_owner_of_a_socket_may_come_from_a_directory(binary, tmp_path):
    getent = tmp_path / "getent"
    getent.write_text('#!/bin/sh\n[ "$*" = "-- passwd Directory-User" ] && echo directory-user:*:4711:4711:::\n')
    getent.chmod(0o755)
    socket = tmp_path / "http.sock"
    config = {"addresses": {"http": f"{IP} unix://{socket}"}, "unix_sockets": {"user": "Directory-User"}}
    with Agent(binary, IP, config, environment={"PATH": f"{tmp_path}:{os.environ['PATH']}"}):
        assert socket.stat().st_uid == 4711


@pytest.mark.parametrize("variables", [{}, {"SWIFT_BACKTRACE": "color=no"}])
def test_child_processes_inherit_the_runtime_settings_of_the_user(binary, variables):
    with Agent(binary, IP) as agent:
        command = [binary, "lock", f"-http-addr={agent.url}", "-shell=false", "key", "/usr/bin/env"]
        inherited = subprocess.check_output(command, env=variables, text=True).splitlines()
    assert dict(line.split("=", 1) for line in inherited if line.startswith("SWIFT_")) == variables


def test_logs_are_in_utc_whatever_the_time_zone(binary):
    with Agent(binary, IP, environment={"TZ": "XYZ-9"}) as agent:
        logged = re.findall(r"^(\S+)\.\d+Z \[", agent.log.read_text(), re.MULTILINE)[0]
    assert logged in {time.strftime("%FT%T", time.gmtime(time.time() - age)) for age in range(120)}


def test_a_server_and_its_commands_work_without_proc(binary, tmp_path):
    child = tmp_path / "child"
    with Agent(binary, IP, {"enable_script_checks": True}, mode="server", wrapper=WITHOUT_PROC) as agent:
        subprocess.run([*WITHOUT_PROC, binary, "kv", "put", f"-http-addr={agent.url}", "color", "blue"], check=True)
        agent.restart()
        assert agent.request("GET", "/v1/kv/color?raw").text == "blue"
        assert agent.get("/v1/agent/host")["Memory"]["total"] > 0
        script = f"sleep 600 & [ -e {child} ] || echo $! > {child}; wait"
        agent.put("/v1/agent/check/register", {"Name": "hangs", "Interval": "1s", "Timeout": "1s", "Args": ["sh", "-c", script]})
        wait_until("the check has timed out", lambda: agent.get("/v1/agent/checks")["hangs"]["Output"])
        status = Path(f"/proc/{child.read_text().strip()}/stat")
        wait_until("its child has ended", lambda: ") S " not in subprocess.run(["cat", status], capture_output=True, text=True, check=False).stdout)


def test_without_dev_a_script_check_fails_and_syslog_is_reported_missing(binary):
    config = {"enable_local_script_checks": True, "enable_syslog": True, "check": {"name": "script", "args": ["true"], "interval": "1s"}}
    with Agent(binary, IP, config, wrapper=after_mounting("mount -t tmpfs none /dev")) as agent:
        wait_until("the check has run", lambda: "/dev/null: no such file" in agent.get("/v1/agent/checks")["script"]["Output"])
        assert "lines for syslog are dropped until its daemon runs: missing=/dev/log" in agent.log.read_text()


@pytest.mark.parametrize("limit", [140, 141, 142])
def test_scripts_that_use_up_the_descriptors_fail_and_the_agent_goes_on(binary, limit):
    """The limits differ in which of a script's streams is the first that cannot be opened."""
    checks = [{"name": f"c{number}", "args": ["sleep", "2"], "interval": "1s"} for number in range(80)]
    with Agent(binary, IP, {"enable_local_script_checks": True, "checks": checks}, wrapper=["prlimit", f"--nofile={limit}"]) as agent:
        wait_until("a script is refused", lambda: "too many open files" in agent.log.read_text())
        wait_until("another has run", lambda: agent.get("/v1/agent/checks?filter=Status==passing"))


def test_the_deepest_filter_is_evaluated_whatever_the_limit_of_the_stack(binary):
    with Agent(binary, IP, wrapper=["prlimit", f"--stack={256 << 10}"]) as agent:
        assert len(agent.get(f"/v1/catalog/nodes?filter={'(' * 250}Node!=other{')' * 250}")) == 1


BACKLOG = """
    #include <dispatch/dispatch.h>
    #include <sys/resource.h>
    #include <unistd.h>
    static void block(void *context) { pause(); }
    int main(int count, char **words) {
      for (int task = 0; task < 1000; task++) dispatch_async_f(dispatch_get_global_queue(0, 0), NULL, block);
      // libdispatch looks at its workers once a second, and gives no sign of it. The first look has to find no descriptor left.
      usleep(500000);
      if (count > 1) setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, 0});
      sleep(2);
    }
"""


@pytest.mark.duration(10)
def test_a_backlog_of_tasks_is_survived_without_proc_and_without_descriptors(binary, tmp_path):
    """No request makes tasks wait for a thread for long, so a small program stands in for the agent."""
    assert " __wrap_open\n" in subprocess.check_output(["nm", binary], text=True)
    toolchain = Path(json.loads(subprocess.check_output(["swiftc", "-print-target-info"]))["paths"]["runtimeResourcePath"])
    wrapped = [PROJECT / "Sources/System/C/Executable/thread_states.c", "-Wl,--wrap=open"]
    (tmp_path / "backlog.c").write_text(BACKLOG)
    runs = []
    for name, additions in ("plain", []), ("wrapped", wrapped):
        subprocess.run(["clang", f"-I{toolchain}", f"-L{toolchain}_static/linux", "backlog.c", *additions, "-ldispatch", "-lBlocksRuntime",
                        "-lstdc++", "-o", name], cwd=tmp_path, check=True)
        runs += [subprocess.Popen([*WITHOUT_PROC, tmp_path / name]), subprocess.Popen([tmp_path / name, "without descriptors"])]
    # Once the plain program survives, too, the wrapper can go.
    assert [run.wait(30) == 0 for run in runs] == [False, False, True, True]


@pytest.mark.skipif(len(os.sched_getaffinity(0)) < 2, reason="one core is the least that an agent uses")
@pytest.mark.parametrize("limit", ["affinity", "quota"])
def test_event_loops_and_memory_follow_the_limits_of_the_process(binary, tmp_path, limit):
    # The kernel's files for a service whose slice has the limits.
    (tmp_path / "small.slice/consul.service").mkdir(parents=True)
    (tmp_path / "small.slice/memory.max").write_text(f"{300 << 20}\n")
    (tmp_path / "small.slice/cpu.max").write_text("50000 100000\n" if limit == "quota" else "max 100000\n")
    (tmp_path / "membership").write_text("0::/small.slice/consul.service\n")
    folder = shlex.quote(str(tmp_path))
    wrapper = after_mounting(f"mount --bind {folder} /sys/fs/cgroup; mount --bind {folder}/membership /proc/$$/cgroup")
    if limit == "affinity":
        wrapper += ["taskset", "--cpu-list", str(min(os.sched_getaffinity(0)))]
    with Agent(binary, IP, mode="server", wrapper=wrapper) as agent:
        assert "usable resources: cores=1 memory_mib=300" in agent.log.read_text()
        assert agent.get("/v1/agent/self")["Stats"]["runtime"]["max_procs"] == "1"
        # One of each kind in docs/reference/ports-and-threads.md.
        assert event_loops(agent) == 6


def test_every_thread_keeps_the_nice_value_that_the_agent_was_started_with(binary):
    with Agent(binary, IP, wrapper=["nice", "--adjustment=3"]) as agent:
        values = subprocess.check_output(["ps", "-T", "-o", "nice=", str(agent.process.pid)], text=True).split()
    assert len(values) > 5 and set(values) == {str(min(os.nice(0) + 3, 19))}


@pytest.fixture(scope="module")
def installed(binary, tmp_path_factory):
    prefix = tmp_path_factory.mktemp("prefix")
    subprocess.run([PROJECT / "packaging/install", binary, prefix], env=os.environ | {"GZIP_LEVEL": "1"}, check=True)
    return str(prefix / "bin/consul")


@pytest.mark.parametrize("wrapper", [[], WITHOUT_PROC], ids=["with proc", "without proc"])
@pytest.mark.extended
def test_the_one_file_reports_its_stacks_on_request_and_when_it_crashes(installed, tmp_path, wrapper):
    log = tmp_path / "log"
    with log.open("w") as output, subprocess.Popen([*wrapper, installed, "agent", "-dev", f"-bind={IP}", f"-client={IP}"], stdout=output,
                                                    stderr=output, cwd=tmp_path) as agent:
        try:
            wait_until("the agent runs", lambda: "agent running" in log.read_text())
            for count, request in enumerate([signal.SIGQUIT, signal.SIGABRT, signal.SIGQUIT], 1):
                agent.send_signal(request)
                wait_until("the report has ended", lambda count=count: log.read_text().count("End of the report") == count)
            subprocess.run([installed, "kv", "put", f"-http-addr={IP}:8500", "still", "running"], check=True)
            agent.send_signal(signal.SIGSEGV)
            assert agent.wait(30) == -signal.SIGSEGV
        finally:
            agent.kill()
    report = log.read_text().partition("*** Program crashed: Segmentation fault (SIGSEGV) ***")[2]
    assert re.search(r'" crashed:\n  0x\w+ \S', report) and "did not answer" not in report
    assert (report.count("\nThread ") > 5 and "SelectableEventLoop.run()" in report) == (not wrapper)
