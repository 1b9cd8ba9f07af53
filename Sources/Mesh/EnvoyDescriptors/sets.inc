// Written by Tests/tools/envoy_descriptors.py.
#embed "sets/envoy-1.40.0.binpb"
,
#embed "sets/xds-protos-1.85.0.binpb"
,
#embed "sets/go-control-plane-0.13.2.binpb"
