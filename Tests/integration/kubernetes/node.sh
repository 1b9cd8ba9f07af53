#!/bin/bash
# A Kubernetes of one node, with running pods. It runs in a Sandbox (package/sandbox.py).
#   node.sh FOLDER IMAGE_ARCHIVE     writes FOLDER/kubeconfig and a log for each program
# The API server is started again whenever it ends, unless FOLDER/pause exists.
set -eu
[ -e /run/sandbox ] || { echo 'This changes mounts and networks, and must run in a sandbox.' >&2; exit 1; }
cd "$1"
address=10.88.0.1
export KUBECONFIG=$PWD/kubeconfig

mount --make-rshared /
mount -t tmpfs none /var/log
# The settings of networks belong to their namespaces. All others stay read-only, and the kubelet finds what it would write.
mkdir /run/proc
mount -t proc proc /run/proc
mount --bind /run/proc/sys/net /proc/sys/net
umount /run/proc
for setting in vm/overcommit_memory=1 kernel/panic=10 kernel/panic_on_oops=1; do
  echo "${setting#*=}" > "/run/${setting#*/}"
  mount --bind "/run/${setting#*/}" "/proc/sys/${setting%=*}"
done
echo 'nameserver 127.0.0.1' > /run/resolv.conf
mount --bind /run/resolv.conf /etc/resolv.conf
hostname node
# Without an address of its own, a bridge takes the lowest of its ports. If that pod ends, all others lose their gateway for seconds.
ip link add pods address 02:00:0a:58:00:01 type bridge
ip address add $address/24 dev pods
ip link set pods up
ip route add 10.96.0.0/24 dev pods
echo 1 > /proc/sys/net/ipv4/ip_forward

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=kubernetes -keyout tls.key -out tls.crt \
  -addext "subjectAltName=IP:$address,IP:10.96.0.1" 2> /dev/null
openssl genrsa -out accounts.key 2048 2> /dev/null
echo 'admin-token,admin,1,system:masters' > tokens.csv
install -m 0600 /dev/stdin kubeconfig << END
{"apiVersion": "v1", "kind": "Config", "current-context": "test", "users": [{"name": "test", "user": {"token": "admin-token"}}],
 "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
 "clusters": [{"name": "test", "cluster": {"server": "https://$address:6443", "certificate-authority-data": "$(base64 -w0 tls.crt)"}}]}
END

start() { "$@" >> "$1.log" 2>&1 & }

start etcd --data-dir /run/etcd --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379
while sleep 0.2; do
  [ -e pause ] || kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address $address --advertise-address $address \
    --tls-cert-file tls.crt --tls-private-key-file tls.key --token-auth-file tokens.csv --authorization-mode RBAC \
    --service-cluster-ip-range 10.96.0.0/24,fd00:96::/112 \
    --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
    --service-account-issuer https://$address:6443 --kubelet-preferred-address-types InternalIP --enable-aggregator-routing || true
done >> kube-apiserver.log 2>&1 &

mkdir cni
cat > cni/10.conflist << END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "pods", "hairpinMode": true,
 "ipam": {"type": "host-local", "subnet": "10.88.0.0/24", "gateway": "$address", "routes": [{"dst": "0.0.0.0/0"}]}},
 {"type": "portmap", "capabilities": {"portMappings": true}}]}
END
cat > containerd.toml << END
version = 2
[plugins."io.containerd.internal.v1.opt"]
path = "/run/opt"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "busybox:1.36"
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
conf_dir = "$PWD/cni"
END
start containerd -c containerd.toml
until ctr version > /dev/null 2>&1; do sleep 0.2; done

# There is no registry. Debian's busybox stands in for the image of that name, and also holds the namespaces of each pod.
container=$(buildah from scratch)
root=$(buildah mount "$container")
install -D /bin/busybox "$root/bin/busybox"
chroot "$root" /bin/busybox --install -s /bin
install -d -m 1777 "$root/tmp"
buildah config --env PATH=/bin --cmd 'sleep inf' "$container"
buildah commit --quiet --rm --disable-compression "$container" busybox > /dev/null
buildah push --quiet --disable-compression busybox oci-archive:/run/busybox.tar:docker.io/library/busybox:1.36
for archive in /run/busybox.tar "$2"; do ctr --namespace k8s.io images import "$archive"; done

until kubectl get --raw /readyz > /dev/null 2>&1; do sleep 0.5; done
start kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --root-ca-file tls.crt \
  --service-account-private-key-file accounts.key --flex-volume-plugin-dir /run/flex
start kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
cat > kubelet.yaml << END
{"kind": "KubeletConfiguration", "apiVersion": "kubelet.config.k8s.io/v1beta1", "address": "$address", "maxPods": 200,
 "authentication": {"anonymous": {"enabled": true}, "webhook": {"enabled": false}}, "authorization": {"mode": "AlwaysAllow"},
 "failSwapOn": false, "cgroupsPerQOS": false, "enforceNodeAllocatable": [], "featureGates": {"KubeletInUserNamespace": true},
 "localStorageCapacityIsolation": false, "evictionHard": {"memory.available": "1Mi"}, "imageGCHighThresholdPercent": 100,
 "volumePluginDir": "/run/flex", "oomScoreAdj": 0, "clusterDNS": ["$address"], "clusterDomain": "cluster.local",
 "makeIPTablesUtilChains": false, "containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock"}
END
start kubelet --config kubelet.yaml --kubeconfig kubeconfig --node-ip $address
start kube-proxy --kubeconfig kubeconfig --proxy-mode nftables --masquerade-all --conntrack-max-per-core 0 --oom-score-adj 0 \
  --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0 --feature-gates KubeletInUserNamespace=true

for number in 1 2 3; do
  install -d -m 0777 /var/lib/volume-$number
  kubectl apply -f - << END
{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "volume-$number"},
 "spec": {"capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/var/lib/volume-$number"}}}
END
done

# CoreDNS runs outside of a pod, and follows its ConfigMap as it would inside.
printf '.:53 {\n  reload 2s 1s\n  kubernetes cluster.local {\n    kubeconfig %s test\n  }\n}\n' "$KUBECONFIG" > Corefile
kubectl --namespace kube-system create configmap coredns --from-file=Corefile
start coredns -conf Corefile
touch ready
while sleep 1; do
  kubectl --namespace kube-system get configmap coredns --watch --output json 2> /dev/null | jq --compact-output --unbuffered .data |
    while read -r data; do jq --raw-output .Corefile <<< "$data" > Corefile.new && mv Corefile.new Corefile; done
done
