"""Calls between the pods of a test."""
import contextlib
from collections.abc import Iterator

from .cluster import Kubernetes


def call(kubernetes: Kubernetes, source: str, address: str, namespace: str = "default") -> str:
    """The answer, or "" if there is none."""
    return kubernetes.execute(source, f"timeout 5 wget -qO- http://{address}", namespace).stdout.strip()


@contextlib.contextmanager
def traffic_without_failure(kubernetes: Kubernetes, shop: str) -> Iterator[set[str]]:
    """Calls `api` all the time, without needing the API server for that. Yields a set that gets the pods that answered."""
    answers: set[str] = set()
    kubernetes.execute(shop, """
        rm -f /tmp/stop /tmp/done
        (until [ -e /tmp/stop ]; do timeout 10 wget -qO- http://$API_SERVICE_HOST || echo FAILED; sleep 0.05; done; touch /tmp/done) \
          > /tmp/answers 2>&1 < /dev/null &""".replace("$API_SERVICE_HOST", kubernetes.get("service/api")["spec"]["clusterIP"]))
    yield answers
    lines = kubernetes.execute(shop, "touch /tmp/stop; until [ -e /tmp/done ]; do sleep 0.1; done; cat /tmp/answers").stdout.splitlines()
    assert len(lines) > 20
    assert [line for line in lines if not line.startswith("api-")] == []
    print(f"{len(lines)} requests")
    answers.update(lines)
