# shellcheck shell=bash
# Sourced by steps.sh: changes the password and the admin token of the release kv under its running pods.

# Makes the kubelet update these pods' Secrets now, instead of within 90 s.
refresh_secrets() {
    kubectl annotate pod "$@" --overwrite "refreshed=$EPOCHREALTIME" >/dev/null
}

# Arguments: POD PASSWORD
redis_accepts() {
    [ "$(REDISCLI_AUTH=$2 redis "$(address "$1")" ping)" = PONG ]
}

# Arguments: POD TOKEN. Only an authenticated request gets as far as the check of its content type.
admin_accepts() {
    [ "$(admin "$1" /v1/drain -o /dev/null -w '%{http_code}' -X POST -H "Authorization: Bearer $2")" = 415 ]
}

# Arguments: POD PASSWORD TOKEN
refuses_both() {
    [[ $(REDISCLI_AUTH=$2 redis "$(address "$1")" ping) == *WRONGPASS* ]] && ! admin_accepts "$1" "$3"
}

# Arguments: PASSWORD TOKEN
await_secrets() {
    local pod
    for pod in kv-{0..2}; do
        await redis_accepts "$pod" "$1"
        await admin_accepts "$pod" "$2"
    done
}

# Arguments: SECRET KEY VALUE [ALSO_ACCEPTED]
store_secret() {
    kubectl create secret generic "$1" --from-literal "$2=$3" ${4:+--from-literal "$2.also-accepted=$4"} \
        --dry-run=client -o yaml | kubectl replace -f - >/dev/null
}

# The rotation of ../README.md. During the swap kv-0 is ahead of the others, and its lockstep command must reach them.
rotate_secrets() {
    local old_password old_token password token pod
    old_password=$(secret kv-password password) password=$(openssl rand -hex 32)
    old_token=$(secret kv-admin token) token=$(openssl rand -hex 32)

    store_secret kv-password password "$old_password" "$password"
    store_secret kv-admin token "$old_token" "$token"
    refresh_secrets kv-{0..2}
    await_secrets "$password" "$token"
    await logs_have kv-2 password.also-accepted

    store_secret kv-password password "$password" "$old_password"
    store_secret kv-admin token "$token" "$old_token"
    refresh_secrets kv-0
    await kubectl exec kv-0 -- sh -c "test \"\$(cat /etc/lockstep/token)\" = $token"
    lockstep drain --undo kv-1
    await_writes
    use_password "$password"
    refresh_secrets kv-1 kv-2
    await kubectl exec kv-2 -- sh -c "test \"\$(cat /etc/lockstep/token)\" = $token"
    await_writes

    store_secret kv-password password "$password"
    store_secret kv-admin token "$token"
    refresh_secrets kv-{0..2}
    for pod in kv-{0..2}; do await refuses_both "$pod" "$old_password" "$old_token"; done
    lockstep drain --undo kv-1
}
