#!/usr/bin/env bash
# The first process of the tour's namespaces: runs a one-node Kubernetes. Arguments: CGROUP CNI_DIRECTORY
set -euo pipefail
[ $$ = 1 ] || { echo "This script needs namespaces of its own; use deploy/tour/run." >&2 && exit 2; }
cgroup=$1 cni=$2 address=10.244.0.1 services=10.96.0.0/16
cd "$STATE"

start() {
    "$@" >"$1.log" 2>&1 &
}

await() {
    local deadline=$((SECONDS + 180))
    until "$@" >await.log 2>&1; do
        ((SECONDS < deadline)) || { echo "timed out: $*" && exit 1; }
        sleep 1
    done
}

hostname tour
for directory in /run /var/lib /var/log; do mount -t tmpfs tmpfs $directory; done
mount --make-rshared /
# The kubelet would change these for the whole machine. It reads plain files with the values that it wants instead.
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    file=$(mktemp -p /run)
    echo "${setting#*=}" >"$file"
    mount --bind "$file" "/proc/sys/${setting%=*}"
done

ip link set lo up
ip link add cni0 address 02:00:00:00:00:01 type bridge # otherwise its address changes as pods come and go
ip address add $address/24 dev cni0
ip link set cni0 up
ip route add $services dev cni0
echo 1 >/proc/sys/net/ipv4/ip_forward
echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables

mkdir cni
cat >cni/tour.conflist <<END
{"cniVersion": "0.4.0", "name": "tour", "plugins": [{"type": "bridge", "bridge": "cni0", "isDefaultGateway": true,
  "hairpinMode": true, "ipam": {"type": "host-local", "subnet": "${address%.1}.0/24"}}]}
END
cat >containerd.toml <<END
version = 2
root = "$STATE/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "docker.io/library/pause:local"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "$cni", conf_dir = "$STATE/cni"}
END
start containerd --config containerd.toml

(umask 077 && touch api.key tokens kubeconfig)
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=tour -addext subjectAltName=IP:127.0.0.1 -keyout api.key -out api.crt
token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" >tokens
cat >kubeconfig <<END
apiVersion: v1
kind: Config
clusters: [{name: tour, cluster: {server: "https://127.0.0.1:6443", certificate-authority: "$STATE/api.crt"}}]
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: tour, context: {cluster: tour, user: admin}}]
current-context: tour
END
start etcd --data-dir /var/lib/etcd
start kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $address --bind-address 127.0.0.1 \
    --tls-cert-file api.crt --tls-private-key-file api.key --token-auth-file tokens --authorization-mode RBAC \
    --service-account-issuer tour --service-account-key-file api.key --service-account-signing-key-file api.key \
    --service-cluster-ip-range $services --endpoint-reconciler-type none --kubelet-preferred-address-types InternalIP
await kubectl get --raw /readyz

cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
cgroupDriver: cgroupfs
cgroupRoot: /$cgroup
enforceNodeAllocatable: []
oomScoreAdj: 0
failSwapOn: false
evictionHard: {memory.available: 100Mi}
imageGCHighThresholdPercent: 100
volumePluginDir: /var/lib/volume-plugins
resolvConf: ""
clusterDNS: [$address]
clusterDomain: cluster.local
END
cat >Corefile <<END
cluster.local {
    bind $address
    kubernetes {
        kubeconfig $KUBECONFIG tour
    }
}
END
echo "{\"deprecated-key-path\": \"$STATE/docker.key\"}" >docker.json
dockerd --version | grep -q 'version 20' || echo '{}' >docker.json # later engines write no key to /etc
start dockerd --config-file docker.json --data-root "$STATE/docker" --containerd /run/containerd/containerd.sock \
    --cgroup-parent "/$cgroup" --bridge none --iptables=false
start kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 \
    --flex-volume-plugin-dir /var/lib/volume-plugins --pvclaimbinder-sync-period 2s
start kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
start kubelet --kubeconfig kubeconfig --config kubelet.yaml --node-ip $address \
    --node-labels topology.kubernetes.io/zone=a
start coredns
start kube-proxy --kubeconfig kubeconfig --proxy-mode iptables --oom-score-adj 0 --conntrack-max-per-core 0 \
    --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0

# No volume is used twice, so a new claim is always empty.
{
    cat <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
END
    for volume in v{1..120}; do
        install -d -m 750 "volumes/$volume"
        cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: $volume}
spec:
  storageClassName: local
  capacity: {storage: 25Gi}
  accessModes: [ReadWriteOnce]
  local: {path: "$STATE/volumes/$volume"}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [tour]}]}]}
END
    done
} | kubectl create -f -
kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
await kubectl wait node/tour --for condition=Ready
await kubectl get serviceaccount default
await docker version
touch ready
wait
