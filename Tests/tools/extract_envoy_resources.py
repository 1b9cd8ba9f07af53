#!/usr/bin/env python3
"""extract_envoy_resources.py FOLDER: what Consul sent Envoy in recorded scenarios, for EnvoyTests.

FOLDER holds the answers of the scenarios (golden). Writes Tests/envoy-resources.json."""
import json
import pathlib
import re
import sys

# By scenario and step, the beginnings of the names of resources.
WANTED = {
    'xds/sidecar-tcp-upstreams 4': ['api', 'public_listener'],
    'xds/http-upstreams 7': ['three'],
    'xds/public-listener-protocols 9': ['local_app', 'public_listener'],
    'xds/bootstrap-options-in-proxy-config 3': ['api:', 'public_listener'],
    'xds/bootstrap-options-in-proxy-config 5': ['api:'],
    'xds/bootstrap-options-in-proxy-config 7': ['api:'],
    'xds/bootstrap-options-in-proxy-config 10': ['custom-api', 'custom-public', 'mylocal'],
    'xds/intentions-layer-4 6': ['public_listener'],
    'xds/intentions-layer-7 3': ['public_listener'],
    'xds/jwt-authentication 5': ['jwks_cluster', 'public_listener'],
    'xds/load-balancer-policies 8': ['least.', 'mag.', 'mix', 'ring.'],
    'xds/mesh-entry-settings 3': ['api.', 'public_listener'],
    'xds/mesh-entry-settings 5': ['public_listener'],
    'xds/mesh-entry-settings 8': ['public_listener'],
    'xds/router-splitter-resolver 9': ['api'],
    'xds/upstream-tuning 3': ['78aa79db~own', 'cache:', 'db31938f~cache', 'local_app', 'public_listener', 'sock:'],
    'xds/failover 8': ['db.'],
    'xds/transparent-proxy 6': ['original-destination', 'outbound_listener'],
    'xds/transparent-proxy 12': ['passthrough'],
    'xds/weights-and-addresses 8': ['good.api'],
    'xds/expose-paths-and-checks 1': ['exposed_cluster'],
    'xds/expose-paths-and-checks 3': ['exposed_path_health'],
    'gateway/terminating-xds 8': ['billing', 'default'],
    'gateway/mesh-xds 5': ['db', 'wan'],
    'gateway/ingress-xds 7': ['9080', 'api'],
    'gateway/ingress-xds 9': ['http'],
    'gateway/ingress-xds 11': ['http'],
    'gateway/api-xds 9': ['8443'],
    'gateway/api-xds 13': ['fsc', 'http'],
    'gateway/api-inline-certificate 12': ['http'],
}

folder, lines = pathlib.Path(sys.argv[1]), []
for place, names in WANTED.items():
    scenario, step = place.split()
    text = json.dumps(json.loads((folder / f'{scenario}.json').read_text())[int(step)]['json'])
    text = re.sub(r'[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\.consul', 'mesh.consul', text)
    text = text.replace('<CERTIFICATE>', '<CERTIFICATE>\\n').replace('<s1>', '10.0.0.1')
    for kind, resources in json.loads(text).items():
        for resource in resources if isinstance(resources, list) else []:
            name = resource.get('name') or resource['clusterName']
            if any(name.startswith(n) for n in names):
                lines.append(f'{json.dumps(f"{place} {kind} {name}")}: {json.dumps(resource)}')
(pathlib.Path(__file__).parent.parent / 'envoy-resources.json').write_text('{\n' + ',\n'.join(lines) + '\n}\n')
