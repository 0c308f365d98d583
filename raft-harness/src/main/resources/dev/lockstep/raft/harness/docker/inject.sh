# Runs strace with the given arguments on a node's processes, in their PID namespace, until SIGTERM.
pids=()
for process in /proc/[0-9]*; do
    pid=${process#/proc/}
    [ "$pid" = 1 ] || [ "$pid" = $$ ] || pids+=("$pid")
done

threads() {
    for pid in "${pids[@]}"; do grep -hsE '^State|ctxt_switches' /proc/"$pid"/task/*/status; done
}

# Detaching during an injected call would fail it with ENOSYS, which no disk returns. So stop all threads first.
detach() {
    kill -STOP "${pids[@]}"
    local before=unknown now
    while now=$(threads; grep -s ^State /proc/$strace/status); [[ $now != "$before" || $now =~ running|disk ]]; do
        before=$now
        sleep 0.05
    done
    kill $strace
    wait $strace
    kill -CONT "${pids[@]}"
}

trap detach TERM
strace --follow-forks --output=/dev/null "$@" "${pids[@]/#/--attach=}" &
strace=$!
wait $strace
