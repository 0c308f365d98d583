# Sourced by `run`: etcd, an API server on loopback and its controllers, in $work. No pod is ever scheduled.

# Arguments: DESCRIPTION COMMAND...
await() {
  local deadline=$((SECONDS + 120))
  until "${@:2}" >"$work/await.log" 2>&1; do
    if [ "$SECONDS" -ge "$deadline" ]; then
      tail -n 10 "$work"/*.log >&2
      fail "timed out waiting for $1"
    fi
    sleep 0.2
  done
}

start_daemon() {
  (cd "$work" && exec "$@") </dev/null >"$work/$1.log" 2>&1 &
  daemons+=($!)
  disown
}

start_control_plane() {
  local token port
  token=$(openssl rand -hex 16)
  # Below the ephemeral range, so that no connection takes the port before the server listens.
  for port in $(shuf -i 10000-19999 -n 20); do
    python3 -c "import socket; socket.socket().bind(('127.0.0.1', $port))" 2>/dev/null && break
  done
  echo "$token,admin,admin,system:masters" >"$work/tokens"
  openssl ecparam -name prime256v1 -genkey -noout -out "$work/accounts.key"
  cat >"$KUBECONFIG" <<END
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: "https://127.0.0.1:$port", certificate-authority: apiserver.crt}}]
users: [{name: test, user: {token: "$token"}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
current-context: test
END
  start_daemon etcd --listen-client-urls unix://etcd:0 --advertise-client-urls unix://etcd:0 \
    --listen-peer-urls http://127.0.0.1:0 --enable-grpc-gateway=false
  await etcd test -S "$work/etcd:0"
  start_daemon kube-apiserver --etcd-servers "unix://$work/etcd:0" --cert-dir . --token-auth-file tokens \
    --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --secure-port "$port" --endpoint-reconciler-type none \
    --service-cluster-ip-range 10.96.0.0/24 --service-account-issuer test \
    --service-account-key-file accounts.key --service-account-signing-key-file accounts.key
  await "the API server" kubectl get --raw /readyz
  start_daemon kube-controller-manager --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false \
    --controllers statefulset,serviceaccount,disruption,garbagecollector --kube-api-qps 200
  await "the controllers" kubectl get serviceaccount default
}

# Stands in for an operator's definition, and accepts any fields. Arguments: KIND GROUP
define_resource() {
  kubectl create -f - <<END
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ${1,,}s.$2}
spec:
  group: $2
  scope: Namespaced
  names: {kind: $1, plural: ${1,,}s}
  versions:
    - name: v1
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
END
  await "the definition of $1" kubectl get "${1,,}s.$2"
}
