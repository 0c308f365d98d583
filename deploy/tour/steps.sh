#!/usr/bin/env bash
# The steps of the tour. They follow the runbooks of ../README.md. Those from kill to restore need install first.
set -euo pipefail
: "${STATE:?use deploy/tour/run}"
source deploy/tour/writer.sh
source deploy/tour/secrets.sh
source deploy/tour/shards.sh
source deploy/tour/rolling.sh
chart=deploy/helm/lockstep
release=kv

fail() {
    echo "FAILED: $1" >&2
    exit 1
}

finish() {
    local code=$?
    rm -f "$writing"
    [ $code != 0 ] || return 0
    kubectl get pods,pvc
    kubectl events --types Warning | tail
    kubectl logs -l app.kubernetes.io/name --prefix --tail 15
}
trap finish EXIT

await() {
    local deadline=$((SECONDS + 180))
    until "$@" >"$STATE/await.log" 2>&1; do
        ((SECONDS < deadline)) || fail "timed out: $*: $(cat "$STATE/await.log")"
        sleep 0.5
    done
}

# Arguments: CONDITION POD...
await_pods() {
    await kubectl wait --for "$1" pod "${@:2}"
}

ready() {
    await_pods condition=Ready "$@"
}

started() {
    await_pods 'jsonpath={.status.containerStatuses[0].started}=true' "$@"
}

address() {
    kubectl get pod "$1" -o 'jsonpath={.status.podIP}'
}

# Asks a pod's admin port, and verifies its certificate if it has one. Arguments: POD PATH [CURL_OPTION...]
admin() {
    local certificates
    certificates=$(mounted https)
    curl -s --resolve "$1:8080:$(address "$1")" --cacert <(secret "${certificates:-none}" 'ca\.crt') "${@:3}" \
        "http${certificates:+s}://$1:8080$2"
}

# Every port of the first pod has a certificate of the release's CA, and refuses a client without credentials.
expect_full_security() {
    local pod=$release-0 port
    secret "$(mounted https)" 'ca\.crt' >"$ca"
    for port in $(kubectl get pod "$pod" -o 'jsonpath={..ports[?(@.name!="client")].containerPort}'); do
        [[ $(openssl s_client -connect "$(address "$pod"):$port" -CAfile "$ca" -verify_hostname "$pod" </dev/null 2>&1 | tr -d '\0') == \
            *"Verification: OK"*"Cipher is TLS"* ]] || fail "port $port has no valid certificate"
    done
    [[ $(admin "$pod" /metrics) == *lockstep_* ]] || fail "the metrics need credentials"
    [ "$(admin "$pod" /v1/drain -o /dev/null -w '%{http_code}' -X POST)" = 401 ] || fail "a change needs no token"
    [ -z "$(mounted redis)" ] ||
        [[ $(env -u REDISCLI_AUTH redis-cli --tls --cacert "$ca" -h "$(address "$pod")" get a) == NOAUTH* ]] ||
        fail "a client needs no password"
}

# Arguments: POD TEXT
logs_have() {
    [[ $(kubectl logs "$1") == *"$2"* ]]
}

lockstep() {
    kubectl exec "$release-0" -- lockstep --timeout 2m "$@"
}

expect_members() {
    local members
    members=$(lockstep members list --json | jq -r '.groups[0] | .voters + .witnesses | unique | join(" ")')
    [ "$members" = "$*" ] || fail "the members are $members, not $*"
}

# Arguments: JSONPATH VALUE
expect_on_all_pods() {
    local values
    values=$(kubectl get pods -o "jsonpath={range .items[*]}{$1}{'\n'}{end}" | sort -u)
    [ "$values" = "$2" ] || fail "$1 is $values, not $2"
}

upgrade() {
    helm upgrade "$release" $chart --reset-then-reuse-values "$@" >/dev/null
}

roll_out() {
    kubectl rollout status statefulset --timeout 5m >/dev/null
}

uninstall() {
    helm list --short | xargs -r helm uninstall
    kubectl delete statefulsets,pods,pvc,secrets,configmaps,pdb,networkpolicies --all
    kubectl delete services --field-selector metadata.name!=kubernetes
    rm -rf "$ledger" "$stale" "$refused" "$STATE/tls"
} >/dev/null

# Arguments: SECRET FILE=SUBJECT_ALTERNATIVE_NAMES...
issue_certificates() (
    mkdir -m 700 "$STATE/tls" && cd "$STATE/tls"
    request=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90)
    "${request[@]}" -subj /CN=ca -keyout ca.key -out ca.crt 2>/dev/null
    for entry in "${@:2}"; do
        "${request[@]}" -subj /CN=node -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE \
            -addext "subjectAltName=${entry#*=}" -keyout "${entry%=*}.key" -out "${entry%=*}.crt" 2>/dev/null
    done
    rm ca.key
    kubectl create secret generic "$1" --from-file .
)

issue_for_all_ports() {
    issue_certificates kv-certificates "tls=$(printf 'DNS:%s,' kv-{0..2}{,.kv-peers})DNS:kv"
}

kill_leader() {
    local leader container restarts status='.status.containerStatuses[0]'
    leader=$(lockstep members list --json | jq -r '.groups[0].leader')
    container=$(kubectl get pod "$leader" -o "jsonpath={$status.containerID}")
    restarts=$(kubectl get pod "$leader" -o "jsonpath={$status.restartCount}")
    ctr -n k8s.io tasks kill --signal KILL "${container#*//}"
    await_pods "jsonpath={$status.restartCount}=$((restarts + 1))" "$leader"
    ready "$leader"
}

# Takes a backup under the writer, and leaves the writes that it must contain in the ledger. Argument: NODE_COUNT
back_up() {
    cp "$ledger" "$ledger.before"
    lockstep backup /tmp/kv.backup
    kubectl exec "$release-0" -- sh -c 'cat /tmp/kv.backup && rm /tmp/kv.backup' >"$STATE/kv.backup"
    await redis "$service" -e set after-backup 1
    check_writes "$1"
    mv "$ledger.before" "$ledger"
}

restore_volumes() {
    deploy/kubernetes/restore.sh --release "$release" "$@" >/dev/null
}

shrink_to_three() {
    deploy/kubernetes/retire.sh kv-3 kv-4
    upgrade --set 'replicas=3,removedMembers={kv-3,kv-4}'
    kubectl delete pvc {data,backups}-kv-{3,4} --ignore-not-found --wait=false
    roll_out
}

stop_pods() {
    kubectl delete statefulset "$release" "$release-witness" --cascade=foreground --ignore-not-found
}

restore_release() {
    stop_pods
    upgrade --set restore.enabled=true --wait
    restore_volumes "$STATE/kv.backup" --cluster "$1"
    stop_pods
    upgrade --set restore.enabled=false --set "cluster=$1"
}

check_restored() {
    start_writer
    [ "$(limit=60 redis "$service" exists after-backup)" = 0 ] || fail "a write after the backup survived the restore"
    check_writes "$1"
}

# Builds one of the tour's services, with the tags local and next. $kv_image and $tree select another release.
# Arguments: REPOSITORY MAIN_CLASS [DIRECTORY_OF_THE_KV_IMAGE...]
build_service() {
    local context=$STATE/$1 tree=${tree:-.} directory
    [ -d examples/guide/target/lib ] || fail "build first: mvn -q -Dquick -DskipTests -pl examples/kv,examples/guide -am package"
    mkdir -p "$context"
    cp "$tree"/examples/guide/target/lib/{raft-shards,raft-rocksdb,rocksdbjni}-*.jar "$context"
    "${JAVA_HOME:+$JAVA_HOME/bin/}javac" -cp "$context/*:$tree/examples/kv/target/lib/*" -d "$context" "$tree"/deploy/tour/*.java
    cat >"$context/Dockerfile" <<END
FROM base
$(for directory in /opt/kv "${@:3}"; do echo "COPY --from=${kv_image:-lockstep-kv:local} $directory $directory"; done)
COPY --chown=0:10001 . /opt/service
ENTRYPOINT ["java", "--enable-native-access=ALL-UNNAMED", "-Dsun.net.inetaddr.ttl=1", "-cp", "/opt/service:/opt/service/*:/opt/kv/*:/opt/kv/lib/*", "$2"]
END
    DOCKER_BUILDKIT=0 docker build -q -t "$1:local" -t "$1:next" "$context"
    docker save "$1:local" "$1:next" | ctr -n k8s.io images import -
}

# Builds the KV server's Dockerfile, on a base made from the local JDK.
step_image() {
    [ -f examples/kv/target/lockstep.jar ] || fail "build first: mvn -q -Dquick -DskipTests -pl examples/kv -am package"
    export DOCKER_BUILDKIT=0
    raft-harness/src/main/resources/dev/lockstep/raft/harness/docker/rootfs.sh jre sleep mv rm tar | docker import - base
    printf 'FROM base\nENTRYPOINT ["sleep", "infinity"]' | docker build -q -t pause:local -
    docker build -q --network host --build-arg BASE=base -t lockstep-kv:local -t lockstep-kv:next examples/kv
    docker save pause:local lockstep-kv:local lockstep-kv:next | ctr -n k8s.io images import -
}

# Installs three nodes with the generated certificate and password.
step_install() {
    local log
    uninstall
    helm install kv $chart -f deploy/tour/values.yaml --set backups.enabled=false
    ready kv-{0..2}
    start_writer
    lockstep status --wait
    log=$(kubectl logs kv-0)
    ! grep -E '^WARNING|\[(warning|error) *\]' <<<"$log" || fail "the JVM warns"
    expect_full_security
    ! kubectl exec kv-0 -- sh -c 'ls /etc/lockstep*/ca.key' 2>/dev/null || fail "a pod can read the key of the CA"
    check_writes 3
}

# Sends SIGKILL to the leader's container.
step_kill() {
    start_writer
    kill_leader
    check_writes 3
}

# Runs 'drain' and 'drain --undo'.
step_drain() {
    start_writer
    lockstep drain kv-1
    await_pods condition=Ready=false kv-1
    lockstep drain --undo kv-1
    ready kv-1
    check_writes 3
}

# Rotates the password and the admin token without a restart, and without a refused connection.
step_rotate() {
    start_writer
    upgrade --set admin.existingSecret=kv-admin,password.existingSecret=kv-password
    rotate_secrets
    check_writes 3
}

replace_pods_in_order() {
    local pod
    for pod in kv-{0..2}; do kubectl delete pod "$pod" >/dev/null; done
    roll_out
}

# Rolls out another tag of the same image, and adds the backup claim.
step_upgrade() {
    start_writer
    kubectl delete statefulset kv --cascade=orphan
    upgrade --set image.tag=next,backups.enabled=true,backups.interval=1m
    replace_pods_in_order
    expect_on_all_pods '.spec.containers[0].image' lockstep-kv:next
    expect_on_all_pods '.spec.containers[0].volumeMounts[?(@.name=="backups")].mountPath' /backups
    check_writes 3
}

# Replaces a deleted data volume.
step_volume() {
    local volume
    start_writer
    volume=$(kubectl get pvc data-kv-1 -o 'jsonpath={.spec.volumeName}')
    kubectl delete pvc data-kv-1 --wait=false
    kubectl delete pod kv-1
    started kv-1
    [ "$(kubectl get pvc data-kv-1 -o 'jsonpath={.spec.volumeName}')" != "$volume" ] || fail "kv-1 kept its volume"
    lockstep members replace kv-1 --all-groups
    ready kv-1
    check_writes 3
}

# Grows from three nodes to five, with a rollout.
step_grow() {
    start_writer
    upgrade --set replicas=5 --set-json 'removedMembers=[]'
    started kv-3 kv-4
    lockstep members add kv-3 --all-groups
    lockstep members add kv-4 --all-groups
    roll_out
    expect_members kv-{0..4}
    check_writes 5
}

# Shrinks from five nodes to three, with a rollout.
step_shrink() {
    start_writer
    [[ $(upgrade --set replicas=3 2>&1) == *"members remove"* ]] || fail "the chart did not refuse to stop two members"
    shrink_to_three
    expect_members kv-{0..2}
    expect_on_all_pods '.spec.containers[0].env[?(@.name=="LOCKSTEP_PEERS")].value' \
        kv-0=kv-0.kv-peers:7100,kv-1=kv-1.kv-peers:7100,kv-2=kv-2.kv-peers:7100
    check_writes 3
}

# Verifies a scheduled backup, and restores a manual one. The writes acknowledged before the backup must then be
# present, and a later write must be absent.
step_restore() {
    start_writer
    # shellcheck disable=SC2016 # the pod's shell expands it
    await kubectl exec kv-0 -- sh -c 'set -- /backups/kv@kv-0/*/kv.backup && lockstep storage verify "$1"'
    back_up 3
    restore_release kv-restored
    ready kv-{0..2}
    check_restored 3
}

# Corrects an installation with a wrong image, on which a rolling update cannot proceed, a restore that ended with no
# node restored, and one that ended without the new name.
step_mistakes() {
    local pod
    uninstall
    helm install kv $chart -f deploy/tour/values.yaml --set image.tag=typo,image.pullPolicy=Never >/dev/null
    await kubectl get pod kv-{0..2}
    upgrade --set image.tag=local
    started kv-2
    kubectl delete pod kv-0 kv-1 kv-2 --timeout 30s
    ready kv-{0..2}
    start_writer
    back_up 3

    stop_pods
    upgrade --set restore.enabled=true --wait
    ! restore_volumes deploy/tour/values.yaml --cluster kv-empty || fail "a file that is no backup was restored"
    # The refusal has left the data in place. Moving it imitates a restore that is killed before its last step.
    for pod in kv-{0..2}; do kubectl exec "$pod" -- mv /data/raft /data/old-0; done
    stop_pods
    upgrade --set restore.enabled=false,cluster=kv-empty
    started kv-1 kv-2
    await logs_have kv-0 'has an unfinished restore'
    ! kubectl wait pod kv-1 --for condition=Ready --timeout 15s 2>/dev/null || fail "an empty cluster has started"
    [ "$(redis "$(address kv-1)" set empty 1)" != OK ] || fail "an empty cluster is writable"

    stop_pods
    upgrade --set restore.enabled=true --wait
    restore_volumes "$STATE/kv.backup" --cluster kv-restored
    stop_pods
    upgrade --set restore.enabled=false
    await logs_have kv-0 kv-restored
    stop_pods
    upgrade --set cluster=kv-restored
    ready kv-{0..2}
    check_restored 3
}

# Applies the output of 'helm template' three times, as Argo CD does. The writer keeps the first generated password,
# also through a restart of all pods.
step_resync() {
    sync() {
        helm template kv $chart -f deploy/tour/values.yaml --set security=full,tls.existingSecret=kv-certificates \
            --set admin.tlsSecret=kv-certificates,service.tlsSecret=kv-certificates | kubectl apply -f - >/dev/null
    }
    uninstall
    issue_for_all_ports
    sync
    ready kv-{0..2}
    start_writer
    for _ in 1 2; do
        sync
        refresh_secrets kv-0
        await admin_accepts kv-0 "$(secret kv-admin token)"
        refresh_secrets kv-1 kv-2
        lockstep drain --undo kv-1
        await_secrets "$(secret kv-password password)" "$(secret kv-admin token)"
    done
    kubectl rollout restart statefulset/kv
    roll_out
    check_writes 3
}

build_last_release_image() {
    DOCKER_BUILDKIT=0 docker build -q --network host --build-arg BASE=base -t lockstep-kv:released "$STATE/last-release/examples/kv"
    docker save lockstep-kv:released | ctr -n k8s.io images import -
}

# Installs the last release's chart and image, without TLS. Arguments: HELM_OPTION...
install_last_release() {
    uninstall
    build_last_release_image
    helm install "$release" "$STATE/last-release/$chart" -f deploy/tour/values.yaml --set image.tag=released,security=partial "$@" >/dev/null
}

# Moves the last release to this chart, and then to this image. Rolls a bad image back, rotates the secrets, returns to
# the old image, and moves to full security.
step_release() {
    install_last_release --set password.generate=true
    ready kv-{0..2}
    await kubectl wait statefulset/kv --for 'jsonpath={.status.readyReplicas}=3'
    measure upgrade_and_wait 3
    measure roll_back_a_bad_image 3 released
    measure upgrade_image 3 local
    start_writer
    upgrade --set admin.existingSecret=kv-admin,password.generate=false,password.existingSecret=kv-password
    rotate_secrets
    upgrade_image released
    check_writes 3
    measure upgrade_image 3 local
    move_to_full_security 3
}

# Runs two nodes and a witness, with a certificate each, through a killed leader, writes while one node is down, a
# rollout and a restore.
step_witness() {
    release=pair
    uninstall
    issue_certificates nodes-tls pair-0=DNS:pair-0 pair-1=DNS:pair-1 pair-witness-0=DNS:pair-witness-0
    helm install pair $chart -f deploy/tour/values.yaml \
        --set replicas=2,witness.enabled=true,tls.existingSecret=nodes-tls,tls.perNode=true >/dev/null
    ready pair-{0,1,witness-0}
    start_writer
    kill_leader

    # The cordon keeps pair-1 down, so these writes need the witness.
    lockstep status --wait --safe-to-stop pair-1
    kubectl cordon tour
    kubectl delete pod pair-1
    await_writes
    kubectl uncordon tour
    ready pair-1

    upgrade --set image.tag=next
    roll_out
    expect_on_all_pods '.spec.containers[0].image' lockstep-kv:next

    back_up 2
    restore_release pair-restored
    ready pair-{0,1}
    started pair-witness-0
    lockstep members add pair-witness-0 --witness --all-groups
    ready pair-witness-0
    expect_members pair-{0,1,witness-0}
    check_restored 2
}

# Applies a plain manifest with the changes of values.yaml. Arguments: FILE [CLUSTER]
apply_manifest() {
    kubectl create --dry-run=client -o json -f "deploy/kubernetes/$1" |
        jq --arg cluster "${2:-kv}" --arg java "$(sed -n 's/^javaOptions: //p' deploy/tour/values.yaml)" '
            select(.kind == "StatefulSet").spec |= (.minReadySeconds = 1 | .template.spec |= (del(.affinity) |
                .containers[0] |= (.resources.requests = {cpu: "250m", memory: "256Mi"} |
                    (.env[]? | select(.name == "LOCKSTEP_CLUSTER").value) = $cluster |
                    (.env[]? | select(.name == "JAVA_TOOL_OPTIONS").value) = $java)))' |
        kubectl apply -f -
}

# Applies kv.yaml, restarts the pods, and restores with restore.yaml.
step_manifest() {
    uninstall
    kubectl create secret generic kv-admin --from-literal "token=$(openssl rand -hex 32)"
    kubectl create secret generic kv-password --from-literal "password=$(openssl rand -hex 32)"
    issue_for_all_ports
    apply_manifest kv.yaml
    ready kv-{0..2}
    start_writer
    kubectl rollout restart statefulset/kv
    roll_out

    back_up 3
    stop_pods
    apply_manifest restore.yaml
    kubectl rollout status statefulset/kv --timeout 3m
    restore_volumes "$STATE/kv.backup" --cluster kv-restored
    stop_pods
    apply_manifest kv.yaml kv-restored
    ready kv-{0..2}
    check_restored 3
}

"step_${1//-/_}"
