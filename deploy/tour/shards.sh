# shellcheck shell=bash
# Sourced by steps.sh: the steps for a sharded RocksDB service. The first needs only the step image.

# Builds ShardedService.java into an image, and installs it on three pods.
step_shards() {
    build_service sharded ShardedService /opt/lockstep /usr/local/bin
    uninstall
    helm install kv "$chart" -f deploy/tour/values.yaml --set application=custom,image.repository=sharded \
        --set shards.enabled=true,backups.interval=20s >/dev/null
    ready kv-{0..2}
    start_writer
    expect_shards_on kv-{0..2}
    expect_full_security
    check_writes 3
}

expect_shards_on() {
    local hosts
    hosts=$(lockstep shards status --json | jq -r '[.sets[0].shards[].voters[]] | unique | join(" ")')
    [ "$hosts" = "$*" ] || fail "the shards are on $hosts, not $*"
}

# Grows from three pods to five, with a rollout.
step_shards_grow() {
    start_writer
    upgrade --set replicas=5 --set-json 'removedMembers=[]'
    started kv-3 kv-4
    lockstep members add kv-3 --all-groups
    lockstep members add kv-4 --all-groups
    ready kv-3 kv-4
    lockstep shards hosts kv-0,kv-1,kv-2,kv-3,kv-4
    roll_out
    expect_shards_on kv-{0..4}
    check_writes 5
}

# Replaces a deleted data volume.
step_shards_volume() {
    start_writer
    kubectl delete pvc data-kv-1 --wait=false
    kubectl delete pod kv-1
    started kv-1
    lockstep members replace kv-1 --all-groups
    lockstep shards hosts kv-0,kv-1,kv-2,kv-3,kv-4
    ready kv-1
    check_writes 5
}

# Copies out a pod's latest complete set, if that was started after a time. Arguments: POD TIME
fetch_set() {
    local latest
    latest=$(kubectl exec "$1" -- ls "/backups/kv@$1" | grep 'Z$' | sort -n | tail -n 1)
    [[ $(tr -dc 0-9 <<<"${latest#*-}") > $2 ]] && kubectl cp "$1:/backups/kv@$1/$latest" "$STATE/sets/$1"
}

# Restores the scheduled sets of five pods, none of which has every shard, on volumes that hold the old stores.
step_shards_restore() {
    local pod time
    start_writer
    cp "$ledger" "$ledger.before"
    time=$(date -u -d '1 second' +%Y%m%d%H%M%S)
    rm -rf "$STATE/sets"
    for pod in kv-{0..4}; do await fetch_set "$pod" "$time"; done
    await redis "$service" -e set after-backup 1
    check_writes 5
    mv "$ledger.before" "$ledger"

    ! restore_volumes "$STATE"/sets/* --cluster kv-restored || fail "the volumes of running servers were restored"
    stop_pods
    upgrade --set restore.enabled=true --wait
    restore_volumes "$STATE"/sets/* --cluster kv-restored --keep-voters
    stop_pods
    upgrade --set restore.enabled=false,cluster=kv-restored
    ready kv-{0..4}
    lockstep shards hosts kv-0,kv-1,kv-2,kv-3,kv-4
    check_restored 5
}

# Shrinks from five pods to three, after three attempts that would have cost shards their quorum.
step_shards_shrink() {
    start_writer
    [[ $(upgrade --set 'replicas=3,removedMembers={kv-3,kv-4}' 2>&1) == *retire.sh* ]] ||
        fail "the chart did not refuse to stop hosts of shards"
    ! deploy/kubernetes/retire.sh kv-2 kv-3 || fail "pods that would keep running were retired"
    ! deploy/kubernetes/retire.sh kv-2 kv-3 kv-4 || fail "fewer hosts than replicas remain"
    shrink_to_three
    expect_shards_on kv-{0..2}
    lockstep status --wait
    check_writes 3
}

# Installs the service without TLS, and secures it.
step_shards_security() {
    build_service sharded ShardedService /opt/lockstep /usr/local/bin
    uninstall
    helm install kv "$chart" -f deploy/tour/values.yaml --set application=custom,image.repository=sharded \
        --set 'shards.enabled=true,security=partial,config.admin\.plaintext=true' --wait >/dev/null
    move_to_full_security 3
}

# Upgrades while a pod is down.
step_shards_rolling() {
    measure upgrade_while_a_pod_is_down 3 next
    remove_release
}
