# shellcheck shell=bash
# Sourced by steps.sh: the steps that use only Helm and kubectl. Each needs only the step image.
rolling=join=true,config.autopilot\\.enabled=true

# Runs a function under the writer. Arguments: FUNCTION FULL_NODES_AFTERWARDS [ARGUMENT...]
measure() {
    local began
    start_writer
    began=$SECONDS
    "$1" "${@:3}"
    printf '%s took %d s; ' "$1" $((SECONDS - began))
    check_writes "$2" >"$STATE/writes"
    cat "$STATE/writes"
    # A lost quorum takes a restart of a pod to return, which is longer.
    awk '{ exit $(NF - 1) >= 5 }' "$STATE/writes" || fail "writes paused during $1"
}

install_rolling() {
    uninstall
    helm install "$release" "$chart" -f deploy/tour/values.yaml --set "$rolling,backups.enabled=false" --wait "$@" >/dev/null
}

# Does not wait, because Helm must have done so.
expect_rolled_out() {
    expect_on_all_pods '.status.conditions[?(@.type=="Ready")].status' True
    expect_on_all_pods .metadata.deletionTimestamp ''
    [ -z "${1:-}" ] || expect_on_all_pods '.spec.containers[0].image' "$(image_repository):$1"
}

image_repository() {
    helm get values "$release" --all -o json | jq -r .image.repository
}

has_voters() {
    [ "$(admin "$release-0" /v1/group | jq -r '.status.members.voters | sort | join(" ")')" = "$*" ]
}

uid() {
    kubectl get pod "$@" -o 'jsonpath={..metadata.uid}'
}

upgrade_and_wait() {
    upgrade --wait "$@"
    expect_rolled_out
}

upgrade_image() {
    upgrade --wait --set "image.tag=$1"
    expect_rolled_out "$1"
}

# The steps of ../README.md. The writer tries with and without TLS during the last. Argument: FULL_NODES
move_to_full_security() {
    measure upgrade_and_wait "$1" --set tls.migration=dial-plaintext
    measure upgrade_and_wait "$1" --set tls.migration=dial-tls,rollingUpdate.maxWaitSeconds=10
    secret "$release-certificates" 'ca\.crt' >"$ca"
    either=true start_writer
    upgrade_and_wait --set security=full,tls.migration=,rollingUpdate.maxWaitSeconds=900
    use_tls_of_release
    check_writes "$1"
    expect_full_security
}

# The cordon keeps the first pod down, while Kubernetes terminates the last one. Argument: TAG
upgrade_while_a_pod_is_down() {
    local helm last
    last=$release-$(($(kubectl get statefulset "$release" -o 'jsonpath={.spec.replicas}') - 1))
    kubectl cordon tour >/dev/null
    kubectl delete pod "$release-0" >/dev/null
    upgrade --wait --set "image.tag=$1" &
    helm=$!
    await logs_have "$last" "waits before it stops: group"
    sleep 35 # longer than the endpoint's usual time limit, and than the usual grace period
    kubectl logs "$last" | grep "waits before it stops: group" | tail -n 1
    await_writes
    kubectl uncordon tour >/dev/null
    wait $helm
    expect_rolled_out "$1"
}

# The new image exits at once, so its pod is never ready. Argument: the TAG to which Helm returns
roll_back_a_bad_image() {
    local image others
    image=$(image_repository):bad others=$(uid kv-0 kv-1)
    printf 'FROM base\nENTRYPOINT ["java", "Missing"]' | DOCKER_BUILDKIT=0 docker build -q -t "$image" - >/dev/null
    docker save "$image" | ctr -n k8s.io images import - >/dev/null
    ! upgrade --wait --timeout 25s --set image.tag=bad 2>/dev/null || fail "Helm has accepted a bad image"
    [ "$(kubectl get pod kv-2 -o 'jsonpath={.spec.containers[0].image}')" = "$image" ] || fail "no pod has the bad image"
    helm rollback kv --wait >/dev/null
    expect_rolled_out "$1"
    [ "$(uid kv-0 kv-1)" = "$others" ] || fail "the bad image has stopped more than one pod"
}

grow_to_five() {
    upgrade_and_wait --set replicas=5
    has_voters kv-{0..4} || fail "the new pods do not vote"
}

delete_volume() {
    local volume
    volume=$(kubectl get pvc "data-$1" -o 'jsonpath={.spec.volumeName}')
    kubectl delete "pvc/data-$1" "pod/$1" >/dev/null
    ready "$1"
    [ "$(kubectl get pvc "data-$1" -o 'jsonpath={.spec.volumeName}')" != "$volume" ] || fail "$1 kept its volume"
    await has_voters kv-{0..4}
}

has_no_pods() {
    [ -z "$(kubectl get pods -o name)" ]
}

# Uninstalls under the writer. A new installation on the same volumes must have every acknowledged write.
remove_release() {
    local began nodes
    helm get values "$release" -o yaml >"$STATE/values.yaml"
    nodes=$(kubectl get statefulset "$release" -o 'jsonpath={.spec.replicas}')
    start_writer
    began=$SECONDS
    helm uninstall "$release" --wait >/dev/null
    await has_no_pods
    echo "uninstall took $((SECONDS - began)) s until the last pod was gone"
    ((SECONDS - began < 30)) || fail "the pods have waited for each other"
    rm "$writing"
    wait "$writer"
    helm install "$release" "$chart" -f "$STATE/values.yaml" --wait >/dev/null
    start_writer
    check_writes "$nodes"
}

run_life_cycle() {
    measure upgrade_image 3 next
    measure upgrade_while_a_pod_is_down 3 local
    measure roll_back_a_bad_image 3 local
    measure grow_to_five 5
    measure delete_volume 5 "$1"
    remove_release
}

# Runs the KV server, which loses a founder's volume.
step_rolling() {
    install_rolling
    run_life_cycle kv-1
}

# Runs PlainService.java, which loses the volume of a node that has joined.
step_rolling_service() {
    build_service plain PlainService
    install_rolling --set application=custom,image.repository=plain
    ! kubectl exec kv-0 -- sh -c 'command -v lockstep' 2>/dev/null || fail "the image has the lockstep command"
    run_life_cycle kv-4
}

# Moves two nodes and a witness from the last release. Their StatefulSets then roll at the same time.
step_rolling_witness() {
    release=pair
    install_last_release --set replicas=2,witness.enabled=true,backups.enabled=false
    ready pair-{0,1,witness-0}
    await kubectl wait statefulset/pair --for 'jsonpath={.status.readyReplicas}=2'
    measure upgrade_image 2 next
    expect_on_all_pods '.spec.containers[0].lifecycle.preStop.httpGet.port' admin
    measure upgrade_while_a_pod_is_down 2 local
    upgrade_and_wait --set password.generate=true
    move_to_full_security 2
    remove_release
}

# Moves PlainService.java from the last release's chart and libraries, which refuse unknown variables.
step_rolling_release() {
    build_last_release_image
    build_service plain PlainService
    kv_image=lockstep-kv:released tree=$STATE/last-release build_service released PlainService
    install_last_release --set application=custom,image.repository=released,image.tag=local,backups.enabled=false \
        --set 'config.admin\.plaintext=true'
    ready kv-{0..2}
    await kubectl wait statefulset/kv --for 'jsonpath={.status.readyReplicas}=3'
    measure upgrade_and_wait 3 --set image.repository=plain
    move_to_full_security 3
}

delete_two_pods() {
    kubectl delete pod kv-0 kv-1 >/dev/null
    ready kv-{0..2}
}

# Deletes two pods at once. Then uninstalls while a pod is down, and ends the wait of the others.
step_rolling_mistakes() {
    install_rolling
    measure delete_two_pods 3
    kubectl cordon tour >/dev/null
    kubectl delete pod kv-0 >/dev/null
    sleep 12 # a pod that has left more recently counts as a part of the uninstallation
    helm uninstall kv >/dev/null
    await logs_have kv-1 "waits before it stops: group"
    sleep 10
    kubectl get pod kv-1 kv-2 >/dev/null || fail "an outage was taken for an uninstallation"
    kubectl delete pod kv-1 --now --wait=false >/dev/null
    sleep 10
    kubectl exec kv-1 -- sh -c 'kill 1' || fail "--now has ended the hook, so the guide is outdated"
    await has_no_pods
    kubectl uncordon tour >/dev/null
}

# Halts the state machine on every pod, and rolls out the fix.
step_rolling_halted() {
    build_service plain PlainService
    install_rolling --set application=custom,image.repository=plain \
        --set-json 'env=[{"name": "FAILING_COMMAND", "value": "poison 1"}]'
    start_writer
    check_writes 3
    redis "$service" set poison 1 >/dev/null || true
    await_pods condition=Ready=false kv-{0..2}
    upgrade --set-json 'env=[]'
    kubectl delete pod kv-0 kv-1 --timeout 1m >/dev/null
    roll_out
    start_writer
    [ "$(limit=60 redis "$service" get poison)" = 1 ] || fail "the failed command was not applied"
    check_writes 3
}
