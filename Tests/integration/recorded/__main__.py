"""Records a release's data directory: python -m recorded BINARY NAME. Add to it whatever users can newly store."""
import json
import sys
import tarfile

from harness import Agent, enter_own_network, wait_until, wait_until_steady

from . import FOLDER, READER_ACCESSOR, READER_ANSWER, READER_TOKEN, answers, keeper

SCOPES = ['partition=default&ns=shop', 'partition=east&ns=shop']
TENANCY_PATHS = ['/v1/partitions', '/v1/namespaces', '/v1/config/sameness-group', '/v1/agent/services?ns=shop'] + [
    f'/v1/{path}?{scope}' for scope in SCOPES
    for path in ('kv/kept/k', 'kv-history/kept/k', 'health/service/web', 'acl/policy/name/web', 'acl/tokens', 'config/service-intentions')]
ENROLLED_PATHS = ['/v1/config-history', '/v1/acl/policy-history', '/v1/operator/join-tokens', '/v1/operator/enrollment/machines']
KEY = """-----BEGIN PUBLIC KEY-----
MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE91sslqePahOIPkosx8goQ1b8lURU
1P6peA2cCafaIbYOkH9uOpIq2oWsQNmNKOtWwsz0YNfWC0hjKsp6o+cKxw==
-----END PUBLIC KEY-----"""
PATHS = ['/v1/kv/?recurse', '/v1/catalog/nodes', '/v1/catalog/services', '/v1/health/service/web', '/v1/health/state/any', '/v1/session/list',
         '/v1/acl/tokens', '/v1/acl/token/f3b7c0de-0000-4000-8000-00000000000b?expanded', '/v1/acl/policies', '/v1/acl/policy/name/web',
         '/v1/acl/roles', '/v1/acl/auth-method/ci', '/v1/acl/binding-rules', '/v1/query', '/v1/config/proxy-defaults', '/v1/config/service-defaults',
         '/v1/config/service-resolver', '/v1/config/service-splitter', '/v1/config/service-router', '/v1/config/service-intentions',
         '/v1/config/ingress-gateway', '/v1/config/exported-services', '/v1/discovery-chain/web', '/v1/connect/intentions', '/v1/connect/ca/roots',
         '/v1/connect/ca/configuration', '/v1/agent/services', '/v1/catalog/service/api', '/v1/catalog/connect/api',
         '/v1/kv-history/kept/?recurse', '/v1/peerings', '/v1/catalog/service/ports']


def send(agent: Agent, method: str, path: str, body: object = None) -> None:
    response = agent.request(method, path, body)
    assert response.status == 200, f"{method} {path}: {response.status} {response.text}"


def fill(agent: Agent) -> None:
    for n in range(300):
        send(agent, 'PUT', f'/v1/kv/config/app{n % 7}/key{n:03}?flags={n}', f'value {n} äöü 你好'.encode())
    send(agent, 'PUT', '/v1/kv/binary', bytes(range(256)))
    send(agent, 'PUT', '/v1/kv/large', b'x' * 500_000)
    send(agent, 'PUT', '/v1/kv/empty', b'')
    send(agent, 'DELETE', '/v1/kv/config/app0/key007')
    for n in range(12):
        send(agent, 'PUT', '/v1/catalog/register', {
            'Node': f'node{n}', 'Address': f'10.1.0.{n}', 'NodeMeta': {'rack': f'r{n % 3}'}, 'TaggedAddresses': {'wan': f'192.0.2.{n}'},
            'Service': {'ID': f'web-{n}', 'Service': 'web', 'Tags': ['v1', f't{n}'], 'Port': 8000 + n, 'Meta': {'version': '1.2'},
                        'Weights': {'Passing': 3, 'Warning': 1}},
            'Checks': [{'Node': f'node{n}', 'CheckID': f'c{n}', 'Name': 'http', 'Status': ['passing', 'warning', 'critical'][n % 3],
                        'ServiceID': f'web-{n}', 'Output': 'ok\n' * n}]})
    send(agent, 'PUT', '/v1/agent/service/register', {'ID': 'local-1', 'Name': 'local', 'Port': 9000, 'Tags': ['a'], 'Check': {'TTL': '24h', 'Status': 'passing'}})
    send(agent, 'PUT', '/v1/agent/service/register', {'Name': 'api', 'Port': 9100, 'Connect': {'SidecarService': {'Proxy': {'Upstreams': [{'DestinationName': 'web', 'LocalBindPort': 9191}]}}}})
    session = agent.put('/v1/session/create', {'Name': 'lock', 'Node': 'node0', 'NodeChecks': [], 'LockDelay': '5s', 'Behavior': 'release'})['ID']
    send(agent, 'PUT', f'/v1/kv/locks/one?acquire={session}', b'held')
    policy = agent.put('/v1/acl/policy', {'Name': 'web', 'Rules': 'service "web" { policy = "write" }\nkey_prefix "config/" { policy = "read" }'})
    role = agent.put('/v1/acl/role', {'Name': 'webs', 'Policies': [{'ID': policy['ID']}], 'ServiceIdentities': [{'ServiceName': 'api'}]})
    send(agent, 'PUT', '/v1/acl/token', {'AccessorID': READER_ACCESSOR, 'SecretID': READER_TOKEN, 'Description': 'kept', 'Roles': [{'ID': role['ID']}]})
    send(agent, 'PUT', '/v1/acl/auth-method', {'Name': 'ci', 'Type': 'jwt', 'Config': {'JWTValidationPubKeys': [KEY], 'ClaimMappings': {'project': 'project'}, 'BoundAudiences': ['consul']}})
    send(agent, 'PUT', '/v1/acl/binding-rule', {'AuthMethod': 'ci', 'BindType': 'service', 'BindName': '${value.project}', 'Selector': 'value.project != ""'})
    send(agent, 'POST', '/v1/query', {'Name': 'nearest-web', 'Service': {'Service': 'web', 'OnlyPassing': True, 'Tags': ['v1'], 'Failover': {'NearestN': 2}}, 'DNS': {'TTL': '10s'}})
    for entry in [
        {'Kind': 'proxy-defaults', 'Name': 'global', 'Config': {'protocol': 'http', 'local_connect_timeout_ms': 1000}},
        {'Kind': 'service-defaults', 'Name': 'web', 'Protocol': 'http', 'Meta': {'owner': 'team-a'}},
        {'Kind': 'service-resolver', 'Name': 'web', 'DefaultSubset': 'v1', 'Subsets': {'v1': {'Filter': 'Service.Meta.version == 1'}, 'v2': {'Filter': 'Service.Meta.version == 2'}}},
        {'Kind': 'service-splitter', 'Name': 'web', 'Splits': [{'Weight': 90, 'ServiceSubset': 'v1'}, {'Weight': 10, 'ServiceSubset': 'v2'}]},
        {'Kind': 'service-router', 'Name': 'web', 'Routes': [{'Match': {'HTTP': {'PathPrefix': '/beta'}}, 'Destination': {'ServiceSubset': 'v2', 'RequestTimeout': '3s'}}]},
        {'Kind': 'service-intentions', 'Name': 'web', 'Sources': [{'Name': 'api', 'Permissions': [{'Action': 'allow', 'HTTP': {'PathPrefix': '/v1'}}]}, {'Name': '*', 'Action': 'deny'}]},
        {'Kind': 'ingress-gateway', 'Name': 'edge', 'Listeners': [{'Port': 8080, 'Protocol': 'http', 'Services': [{'Name': 'web'}]}]},
        {'Kind': 'exported-services', 'Name': 'default', 'Services': [{'Name': 'web', 'Consumers': [{'Peer': 'other'}]}]},
    ]:
        send(agent, 'PUT', '/v1/config', entry)
    send(agent, 'GET', '/v1/connect/ca/roots')
    for value in (b'one', b'two', b'secret', b'three'):
        send(agent, 'PUT', '/v1/kv/kept/setting', value)
        send(agent, 'PUT', '/v1/kv/kept/purged', value)
    send(agent, 'DELETE', '/v1/kv-history/kept/purged')
    send(agent, 'PUT', '/v1/kv-ttl/presence?ttl=80000h', b'here')
    send(agent, 'PUT', '/v1/agent/service/register', {'Name': 'ports', 'Ports': [{'Name': 'http', 'Port': 80, 'Default': True}, {'Name': 'admin', 'Port': 81}]})
    send(agent, 'POST', '/v1/peering/token', {'PeerName': 'other', 'Meta': {'team': 'a'}})
    send(agent, 'GET', '/v1/snapshot')   # the server now has a snapshot and a history file, and the log goes on behind them
    send(agent, 'PUT', '/v1/kv/kept/setting', b'four')


def fill_tenancy(agent: Agent) -> None:
    send(agent, 'PUT', '/v1/partition', {'Name': 'east', 'Description': 'a network'})
    for scope in SCOPES:
        send(agent, 'PUT', '/v1/namespace?' + scope.split('&')[0], {'Name': 'shop', 'Meta': {'team': 'a'}})
        send(agent, 'PUT', f'/v1/kv/kept/k?{scope}', scope.encode())
        send(agent, 'PUT', f'/v1/catalog/register?{scope}', {'Node': 'till', 'Address': '10.2.0.1', 'Service': {'Service': 'web', 'Port': 81}})
        send(agent, 'PUT', f'/v1/acl/policy?{scope}', {'Name': 'web', 'Rules': 'key_glob "team/*/open/**" { policy = "read" }'})
        send(agent, 'PUT', f'/v1/acl/token?{scope}', {'Policies': [{'Name': 'web'}], 'Disabled': True})
        send(agent, 'PUT', f'/v1/config?{scope}', {'Kind': 'service-intentions', 'Name': 'web', 'Sources': [{'Name': 'api', 'Action': 'allow', 'AuditDeny': True}]})
        if scope == SCOPES[0]:
            send(agent, 'GET', '/v1/snapshot')   # one scope is in a snapshot, the other only in the log
    send(agent, 'PUT', '/v1/config', {'Kind': 'sameness-group', 'Name': 'twins', 'Members': [{'Partition': 'default'}, {'Partition': 'east'}]})
    send(agent, 'PUT', '/v1/catalog/maintenance/node3?enable=true&reason=disk')
    send(agent, 'PUT', '/v1/agent/service/register?ns=shop', {'Name': 'cart', 'Port': 82})


def fill_enrolled(agent: Agent) -> None:
    for limit in (10, 20, 30):
        entry = agent.write('db.json', json.dumps({'Kind': 'service-defaults', 'Name': 'db', 'MaxInboundConnections': limit}))
        agent.cli('config', 'apply', '-set=team', entry)
        agent.cli('acl', 'policy', 'update', '-name=web', f'-description=version {limit}')
        if limit == 20:
            send(agent, 'GET', '/v1/snapshot')
    agent.cli('operator', 'enrollment', 'rotate-ca')
    agent.put('/v1/operator/join-tokens', {'TTL': '8760h', 'Description': 'kept', 'MaxUses': 5})


def record(binary: str, name: str) -> None:
    paths = [*PATHS, READER_ANSWER]
    with keeper(binary, name) as agent:
        wait_until("the mesh has a CA", lambda: (agent.ask("/v1/connect/ca/roots") or {}).get("Roots"))
        fill(agent)
        if name.endswith("-tenancy"):
            fill_tenancy(agent)
            paths += TENANCY_PATHS
        if name.endswith("-enrolled"):
            fill_enrolled(agent)
            paths += ENROLLED_PATHS
        wait_until_steady("the agent has synced", lambda: answers(agent, paths), 3)
        # What a start after a power failure finds is what counts.
        agent.kill()
        agent.start().wait_until_ready()
        found = wait_until_steady("the agent has synced", lambda: answers(agent, paths), 3)
        agent.kill()
        (FOLDER / name).mkdir()
        with tarfile.open(FOLDER / name / "data.tar.xz", "w:xz") as archive:
            archive.add(agent.data_dir, "data")
    (FOLDER / name / "answers.json").write_text(json.dumps(found, indent=1, sort_keys=True, ensure_ascii=False))


if __name__ == "__main__":
    enter_own_network()
    record(*sys.argv[1:])
