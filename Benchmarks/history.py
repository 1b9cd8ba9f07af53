"""What the history of keys costs writers, readers and servers, and how long the commands for folders of config entries take."""
import json
import time

from .agents import single_agent
from .data import KEY, VALUE, set_key, transact
from .load import writes, wrk
from .measure import Figures, Run, medians, milliseconds_since
from .watchers import changes_of_one_key

USUAL_BYTES = 64 << 20


def beside_writes(run: Run) -> Figures:
    """The two settings take turns on one server, so that the machine's drift affects both."""
    script = writes("bench", 10_000, len(VALUE), is_changing=True)
    pairs = []
    with single_agent(run, "server") as agent:
        def rate(retention: str) -> float:
            agent.config["kv_history"] = {"retention": retention}
            agent.write_config()
            agent.put("/v1/agent/reload")
            return wrk(agent.url, run.seconds(), script=script).per_s

        for _ in range(run.repeats(5)):
            without = rate("0s")
            kept = rate("15m")
            pairs.append({"per_s": kept, "without_per_s": without, "per_s_x_without": kept / without})
    return medians(pairs)


def readers(run: Run) -> Figures:
    return changes_of_one_key(run, run.size(10_000), KEY.replace("/kv/", "/kv-changes/"))


def _when_full(run: Run, limit: int) -> Figures:
    with single_agent(run, "server", {"kv_history": {"max_bytes": limit}}) as agent:
        def write(count: int) -> None:
            transact(agent, count, lambda number: set_key(f"app/{number % 1000}", f"{number:0256}"), batch=128, connections=2)

        write(1000)
        empty = agent.process.memory()
        # A change of these values counts as about 900 bytes.
        write(limit // 700)
        figures = {"mb": agent.process.memory() - empty}
        began = time.monotonic()
        agent.get("/v1/kv-history/app/7?limit=10000")
        figures["versions_of_a_key_ms"] = milliseconds_since(began)
        began = time.monotonic()
        agent.request("GET", "/v1/snapshot", timeout=120)
        figures["snapshot_s"] = time.monotonic() - began
        figures["disk_mb"] = (agent.data_dir / "raft/kv-history").stat().st_size / 2**20
        agent.stop()
        began = time.monotonic()
        agent.start().wait_until_ready()
        return figures | {"start_s": time.monotonic() - began, "mb_after_start": agent.process.memory() - empty}


def when_full(run: Run) -> Figures:
    """With the default limit, and with ten times as much."""
    usual = max(run.size(USUAL_BYTES), 1 << 20)
    return _when_full(run, usual) | {f"tenfold_{name}": figure for name, figure in _when_full(run, 10 * usual).items()}


def config_folder(run: Run) -> Figures:
    """Each service has four entries and ten sidecars. Half of the services have five upstreams, and the others are transparent.
    The second version changes all entries."""
    with single_agent(run, "server", {"connect": {"enabled": True}}) as agent:
        folder = agent.folder / "mesh"
        folder.mkdir()
        services = run.size(500)
        for number in range(services * 10):
            name = f"service-{number % services}"
            upstreams = [{"DestinationName": f"service-{(number - step) % services}", "LocalBindPort": 9000 + step} for step in range(5)]
            proxy: dict[str, object] = {"Mode": "transparent"} if number % 2 else {"Upstreams": upstreams}
            agent.put("/v1/catalog/register", {"Node": f"node-{number}", "Address": "127.0.0.1", "Service": {
                "Kind": "connect-proxy", "Service": f"{name}-proxy", "Port": 20000, "Proxy": proxy | {"DestinationServiceName": name},
                "Meta": {"version": ["old0", "new0", "old1"][number // services % 3]}}})

        def write(version: int) -> None:
            subsets = {name: {"Filter": f"Service.Meta.version == {name}{version}"} for name in ("old", "new")}
            for number in range(services):
                entries: dict[str, dict[str, object]] = {
                    "service-defaults": {"Protocol": ["http", "grpc"][version]},
                    "service-resolver": {"Subsets": subsets},
                    "service-splitter": {"Splits": [{"Weight": 90 - version, "ServiceSubset": "old"}, {"Weight": 10 + version, "ServiceSubset": "new"}]},
                    "service-intentions": {"Sources": [{"Name": f"service-{number + version + step}", "Action": "allow"} for step in range(3)]},
                }
                for kind, fields in entries.items():
                    (folder / f"{kind}-{number}.json").write_text(json.dumps({"Kind": kind, "Name": f"service-{number}", **fields}))

        def seconds(command: str, code: int = 0) -> float:
            began = time.monotonic()
            assert agent.cli("config", command, "mesh", check=False).returncode == code
            return time.monotonic() - began

        write(0)
        figures = {"validate_s": seconds("validate"), "diff_all_new_s": seconds("diff", 2), "apply_s": seconds("apply"), "diff_equal_s": seconds("diff")}
        write(1)
        return figures | {"diff_all_changed_s": seconds("diff", 2)}
