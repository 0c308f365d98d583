# shellcheck shell=bash
# Sourced by steps.sh: a client that writes through the release's service, and the checks of its writes.
# The client writes up to ten new keys a second, and reads each back. After each step, every full node must return
# every acknowledged write.
# Each key is written once, with its name as the value. $ledger lists the acknowledged keys.
ledger=$STATE/acknowledged
stale=$STATE/stale-reads
refused=$STATE/refused
writing=$STATE/writing
ca=$STATE/ca.crt
tls=()

# While $either is set, some pods may have TLS and others not.
redis() {
    if [ -n "${either:-}" ]; then
        timeout "${limit:-3}" redis-cli -h "$@" 2>/dev/null && return
        local tls=(--tls --cacert "$ca")
    fi
    timeout "${limit:-3}" redis-cli "${tls[@]}" -h "$@" 2>&1
}

# Prints the Secret of one of the nodes' volumes, or nothing.
mounted() {
    kubectl get statefulset "$release" -o "jsonpath={..volumes[?(@.name=='$1')].secret.secretName}"
}

# Each command has a new connection, so the read often reaches another pod than the write.
write_and_read() {
    local key value reply
    while [ -e "$writing" ]; do
        key=k$EPOCHREALTIME
        [ ! -e "$STATE/client-password" ] || REDISCLI_AUTH=$(<"$STATE/client-password")
        reply=$(redis "$service" set "$key" "$key") || true
        [[ $reply != *WRONGPASS* && $reply != *NOAUTH* ]] || echo "$key" >>"$refused"
        if [ "$reply" = OK ]; then
            echo "$key" >>"$ledger"
            if value=$(redis "$service" -e get "$key") && [ "$value" != "$key" ]; then
                echo "$key='$value'" >>"$stale"
            fi
        fi
        sleep 0.1
    done
}

# Arguments: NAME KEY
secret() {
    kubectl get secret "$1" --ignore-not-found -o "jsonpath={.data.$2}" | base64 -d
}

# Moves the running writer and later commands to another password.
use_password() {
    REDISCLI_AUTH=$1
    echo "$1" >"$STATE/next-password" && mv "$STATE"/{next,client}-password
}

use_tls_of_release() {
    tls=()
    if [ -n "$(mounted redis)" ]; then
        secret "$(mounted redis)" 'ca\.crt' >"$ca"
        tls=(--tls --cacert "$ca")
    fi
}

start_writer() {
    rm -f "$STATE/client-password"
    service=$(kubectl get service "$release" -o 'jsonpath={.spec.clusterIP}')
    REDISCLI_AUTH=$(secret "$release-password" password)
    if [ -n "$(mounted password)" ]; then export REDISCLI_AUTH; else unset REDISCLI_AUTH; fi
    use_tls_of_release
    touch "$ledger" "$writing"
    earlier=$(wc -l <"$ledger")
    write_and_read &
    writer=$!
    await_writes
}

has_acknowledged() {
    [ "$(wc -l <"$ledger")" -ge "$1" ]
}

await_writes() {
    await has_acknowledged $(($(wc -l <"$ledger") + 5))
}

# Stops the writer, and reads every acknowledged key from every full node.
check_writes() {
    local address nodes=0
    await_writes
    rm "$writing"
    wait "$writer"
    [ ! -s "$refused" ] || fail "$(wc -l <"$refused") connections were refused for their password"
    [ ! -s "$stale" ] || fail "stale reads: $(head "$stale")"
    for address in $(kubectl get pods -l "app.kubernetes.io/name=lockstep-$release" -o 'jsonpath={..podIP}'); do
        xargs -n 500 echo mget <"$ledger" | limit=60 redis "$address" | diff "$ledger" - ||
            fail "$address did not return every acknowledged write"
        nodes=$((nodes + 1))
    done
    [ $nodes = "$1" ] || fail "$nodes nodes were checked, not $1"
    tr -d k <"$ledger" | awk -v first="$earlier" -v nodes=$nodes '
        NR > first + 1 && $1 - last > gap { gap = $1 - last }
        { last = $1 }
        END { printf "%d nodes have all %d acknowledged writes; longest pause: %.1f s\n", nodes, NR, gap }'
}
