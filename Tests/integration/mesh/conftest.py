"""Meshes of each kind of proxy."""
import concurrent.futures
import contextlib

import grpc
import pytest
from harness import Agent, wait_until

from .calls import who
from .mesh import KINDS, Mesh
from .scripted import Pair


@pytest.fixture(params=KINDS)
def kind(request):
    return request.param


@pytest.fixture
def start_mesh(binary, kind):
    """Starts an agent, with the arguments of `Agent`."""
    with contextlib.ExitStack() as agents:
        def start(config=None, ip="127.77.0.1", **options):
            return Mesh(agents.enter_context(Agent(binary, ip, config, **options)), kind)

        yield start


@pytest.fixture
def mesh(start_mesh):
    return start_mesh()


@pytest.fixture
def api(mesh):
    """The address at which web calls api, over HTTP and through the sidecars of both."""
    mesh.speak("api")
    mesh.service("api", 9090)
    mesh.service("web", 8080, upstreams={"api": 9191})
    mesh.sidecars("api", "web")
    wait_until("web reaches api", lambda: who(mesh.at(9191)) == "api")
    return mesh.at(9191)


@pytest.fixture
def patient_sidecars(mesh):
    """Sidecars would otherwise end a request to their own service after 15 s."""
    mesh.configure({"Kind": "proxy-defaults", "Name": "global", "Config": {"local_request_timeout_ms": 3_600_000}})


@pytest.fixture
def start_pair(mesh, patient_sidecars):
    """Takes the arguments of `Pair`. Whatever the test does, both proxies have to be ready afterwards."""
    pairs = []

    def start(instances=1, options=None):
        pairs.append(Pair(mesh, instances, options))
        return pairs[-1]

    yield start
    for pair in pairs:
        for instance in pair.instances:
            instance.release.set()
        assert pair.near.is_ready() and pair.far.is_ready()


@pytest.fixture
def pair(start_pair):
    return start_pair()


@pytest.fixture
def echo_channel(mesh, patient_sidecars):
    """A channel to web's upstream api, whose gRPC methods /shop/Plain and /shop/Secret return what they get.

    The test starts the two sidecars.
    """
    def echo(requests, context):
        context.set_trailing_metadata([("who", "api")])
        yield from requests

    methods = {name: grpc.stream_stream_rpc_method_handler(echo) for name in ("Secret", "Plain")}
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(8), [grpc.method_handlers_generic_handler("shop", methods)])
    server.add_insecure_port(mesh.at(9000))
    server.start()
    mesh.speak("api", "grpc")
    mesh.configure({"Kind": "service-resolver", "Name": "api", "RequestTimeout": "1h"})
    mesh.service("api", 9090, proxy={"LocalServicePort": 9000})
    mesh.service("web", 8080, upstreams={"api": 9191})
    with grpc.insecure_channel(mesh.at(9191)) as channel:
        yield channel
    server.stop(0).wait()
