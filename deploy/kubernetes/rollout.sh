#!/bin/sh
# Replaces the outdated pods of a release, including its witness, one at a time.
#
# Two checks precede each stop. `lockstep status --safe-to-stop` asks the nodes, because a pod's
# readiness is seconds old and says nothing about its vote. The eviction then takes the disruption
# budget atomically, which excludes a concurrent node drain or a second run of this script.
#
# An unready pod may be isolated, and then knows nothing of the quorum. A ready pod is asked instead.
#
# A command that fails in the state machine halts it on every pod. No pod is then ready until a
# majority runs the fix, and the budget permits no eviction. While several pods are unready, the
# script therefore deletes those that lockstep reports as halted and safe to stop, one at a time.
#
# After a wrong first installation no pod is ready either. While none is, the script deletes the outdated pods whose
# containers do not run. If too few run for a quorum, it deletes those too: their affinity may keep new pods pending.
#
# The script keeps no state: interrupt it and run it again at any time.
#
# No setting of the StatefulSet controller is enough without this script:
#   podManagementPolicy  updateStrategy  Rollout while kv-0 is down       First start, or all pods recreated
#   OrderedReady         RollingUpdate   Waits                            Hangs: kv-0 is never ready alone
#   OrderedReady         OnDelete        Stops no pod                     Hangs likewise
#   Parallel             RollingUpdate   Deletes kv-2, whatever the       Works
#                                        disruption budget
#   Parallel             OnDelete        Stops no pod                     Works; the chart's default
# The feature gate MaxUnavailableStatefulSet changes the third case, but the chart does not rely on it.
# The chart's rollingUpdate.enabled selects that case with a hook in which kv-2 waits, and needs no script.
set -eu

usage() {
    cat >&2 <<END
usage: $0 [--release NAME] [--namespace NAME] [LOCKSTEP_JAR [OPTION...]]
The defaults are the release kv, kubectl's current namespace, and the lockstep command of the pods' image.
If the chart has a fullnameOverride, give that as the release.
For an image without that command, name the jar. The options connect it, inside a pod, to that pod's admin endpoint.
END
    exit 2
}

name=kv scope='' jar=''
while [ $# -gt 0 ] && [ -z "$jar" ]; do
    case $1 in
    --release) [ -n "${2:-}" ] || usage; name=$2; shift ;;
    -n | --namespace) [ -n "${2:-}" ] || usage; scope=$2; shift ;;
    *) [ -f "$1" ] || usage; jar=$1 ;;
    esac
    shift
done
options=$#
for option; do # after the jar, these would leave the script on another cluster
    case $option in --release | --release=* | -n | --namespace | --namespace=*) usage ;; esac
done

container=kv
interval=${POLL_SECONDS:-5}
case $interval in 0* | *[!0-9]*) echo "POLL_SECONDS must be a positive integer." >&2 && exit 2 ;; esac
attempts=${ATTEMPTS:-$((900 / interval))} # per pod; outlasts the startup probe

set_fields='{.metadata.namespace},{.spec.updateStrategy.type},{.metadata.generation},'\
'{.status.observedGeneration},{.status.updateRevision},{.spec.replicas},{.spec.minReadySeconds},'\
'{.spec.volumeClaimTemplates[*].metadata.name},'\
'{.spec.template.spec.containers[0].ports[?(@.name=="admin")].containerPort}'
pod_fields='{range .items[*]}{.metadata.name},{.metadata.uid},{.metadata.labels.controller-revision-hash},'\
'{.status.containerStatuses[?(@.name=="'$container'")].started},{.status.conditions[?(@.type=="Ready")].status},'\
'{.metadata.deletionTimestamp},{.spec.volumes[*].name},'\
'{.status.conditions[?(@.type=="Ready")].lastTransitionTime},'\
'{.status.containerStatuses[?(@.name=="'$container'")].state.running.startedAt}{"\n"}{end}'

kubectl() {
    command kubectl ${scope:+"--namespace=$scope"} "$@"
}

die() {
    echo "$*" >&2
    exit 1
}

# Adds the pods of one StatefulSet to the variables of choose.
scan() {
    reason="kubectl cannot read the StatefulSet $1 or its pods"
    state=$(kubectl get statefulset "$1" --ignore-not-found -o "jsonpath=$set_fields") || return 1
    if [ -z "$state" ]; then
        [ "$1" != "$name" ] || die "The StatefulSet $name does not exist. Check --namespace, and give --release any fullnameOverride."
        return 0
    fi
    IFS=, read -r namespace strategy generation observed wanted replicas min_ready claims port <<END
$state
END
    [ "$strategy" = OnDelete ] ||
        die "The update strategy is $strategy, so Kubernetes stops pods without these checks." \
            "Change it to OnDelete, unless the chart has rollingUpdate.enabled and needs no script; see deploy/README.md."
    pods=$(kubectl get pods -l "app.kubernetes.io/name=lockstep-$1" -o "jsonpath=$pod_fields") || return 1

    reason="the controller has not seen the latest change"
    [ "$generation" = "$observed" ] || return 1

    count=0 total=$((total + replicas))
    while IFS=, read -r pod uid revision started ready deleted volumes since running; do
        [ -n "$pod" ] || continue
        count=$((count + 1))
        reason="$pod is terminating"
        [ -z "$deleted" ] || return 1
        if [ "$ready" = True ]; then
            peer=$pod peer_uid=$uid readiness="$readiness $uid@$since"
        else
            unready="$unready $pod"
        fi
        [ "$started" != true ] || running=true
        [ -z "$running" ] || running_count=$((running_count + 1))
        if [ "$revision" != "$wanted" ]; then
            all_outdated="$all_outdated $pod,$uid"
            [ -n "$running" ] || stopped="$stopped $pod,$uid"
        elif [ -z "$started" ]; then
            unscheduled="$unscheduled $pod,$uid"
        fi
        if [ "$revision" = "$wanted" ]; then
            [ "$started" = true ] || starting=$pod
        elif [ "$ready" != True ] && [ "$started" = true ]; then
            outdated="$outdated $pod,$uid"
        fi
        # An unready pod goes first: no other can stop before it, and the new template may repair it.
        if [ "$revision" != "$wanted" ] && [ "$target_unready" = 0 ] && [ -z "$blocking" ]; then
            target=$pod target_uid=$uid target_started=$started
            [ "$ready" = True ] || target_unready=1
            # The controller fails at the first pod that lacks a new claim, and may recreate no later one.
            for claim in $claims; do
                case " $volumes " in *" $claim "*) ;; *) blocking=$pod ;; esac
            done
        fi
    done <<END
$pods
END
    reason="$count pods exist, not $replicas"
    [ "$count" = "$replicas" ]
}

# Sets target to the next pod, or to nothing if the rollout is complete. Fails with a reason if it must wait.
# Sets suspects to the outdated pods that may have halted, as NAME,UID, if several pods are unready.
# Sets stuck to the pods that no quorum can need, in the same form, if none is ready.
choose() {
    target='' target_unready=0 total=0 unready='' outdated='' starting='' peer='' blocking='' suspects='' readiness=''
    stuck='' stopped='' all_outdated='' unscheduled='' running_count=0
    scan "$name-witness" && scan "$name" || return 1
    reason="kubectl cannot read the disruption budget"
    kubectl get poddisruptionbudget "$name" >/dev/null || return 1 # without it, any eviction succeeds

    # The controller's availableReplicas can stay stale, and a pod's timestamps are from another clock.
    # The script therefore counts the seconds for which it has seen no change of readiness.
    [ "$readiness" = "$last_readiness" ] || steady=0
    last_readiness=$readiness
    reason="not ready:$unready"
    if [ -z "$peer" ] && [ -n "$all_outdated" ]; then
        stuck=$stopped
        [ $((2 * running_count)) -gt "$total" ] || stuck=$all_outdated
        if [ -n "$stuck" ] && [ -z "$starting" ]; then # a template that cannot start stops only one pod
            [ "$steady" -ge "${min_ready:-0}" ] || stuck=''
            return 1
        fi
        stuck='' reason="$reason. If the cluster has never served, run: kubectl -n $namespace delete pod$unready"
    elif [ -z "$peer" ] && [ -n "$reschedule" ] && [ -n "$unscheduled" ]; then
        stuck=$unscheduled
        return 1
    fi
    if [ -n "$unready" ] && [ "$unready" != " $target" ]; then
        [ -n "$starting" ] || suspects=$outdated # a template that cannot start stops only one pod
        return 1
    fi
    reason="a pod has not been ready for minReadySeconds"
    [ "$steady" -ge "${min_ready:-0}" ]
}

# Runs lockstep in a pod, and sets verdict to its error output. Arguments: POD UID OPTION...
lockstep() {
    asked=$1 asked_uid=$2 verdict=''
    shift 2
    if [ -z "$jar" ]; then
        set -- lockstep "$@"
    else
        if [ "$asked_uid" != "$has_jar" ]; then
            reason="cannot copy $jar to $asked"
            kubectl exec -i "$asked" -c "$container" -- sh -c 'cat > /tmp/lockstep.jar' <"$jar" || return 1
            has_jar=$asked_uid
        fi
        [ "$options" -gt 0 ] || set -- -e "localhost:${port:-8080}" --token-file /etc/lockstep/token "$@"
        set -- java -Xmx128m -jar /tmp/lockstep.jar "$@"
    fi
    verdict=$(kubectl exec "$asked" -c "$container" -- "$@" 2>&1 >/dev/null) && return 0
    case $1:$verdict in lockstep:*"executable file"*"not found"*)
        die "The image of $asked has no lockstep command. Run this script again with the path of lockstep.jar." ;;
    esac
    reason="lockstep does not report $target as safe to stop${verdict:+ ($verdict)}"
    return 1
}

safe_to_stop() {
    if [ "$target_unready" = 0 ] || [ -z "$peer" ]; then
        lockstep "$target" "$target_uid" "$@" status --safe-to-stop "$target"
    elif ! lockstep "$peer" "$peer_uid" "$@" status --safe-to-stop "$target"; then
        # No node vouches for one that it cannot ask, which may have other groups. Other pods share each of them.
        case $verdict in *"$target is not safe to stop: no known group needs it"*) ;; *) return 1 ;; esac
    fi
}

# Argument: NAME,UID
delete() {
    reason="the deletion of ${1%,*} failed"
    kubectl delete --raw "/api/v1/namespaces/$namespace/pods/${1%,*}" -f - >/dev/null <<END
{"apiVersion": "v1", "kind": "DeleteOptions", "preconditions": {"uid": "${1#*,}"}}
END
}

delete_stuck() {
    [ -n "$stuck" ] || return 1
    for pod in $stuck; do
        delete "$pod" || return 1
        echo "Deleted ${pod%,*}, because no pod is ready and no quorum needs it."
    done
    # The scheduler takes up to five minutes to retry a new pod that an outdated one has kept off a machine.
    reschedule=$all_outdated
}

delete_halted() {
    waiting=$reason
    for suspect in $suspects; do
        target=${suspect%,*} target_uid=${suspect#*,}
        lockstep "$target" "$target_uid" "$@" status --halted --safe-to-stop "$target" || continue
        delete "$suspect"
        return
    done
    reason=$waiting
    return 1
}

evict() {
    # A container that has not started has no endpoint to ask, and the quorum does not rest on it.
    if [ "$target_started" = true ]; then
        safe_to_stop "$@" || return 1
    fi
    reason="the eviction of $target was refused"
    kubectl create --raw "/api/v1/namespaces/$namespace/pods/$target/eviction" -f - >/dev/null <<END
{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "$target"},
 "deleteOptions": {"preconditions": {"uid": "$target_uid"}}}
END
}

has_jar='' reschedule='' shown='' last_readiness='' steady=0 left=$attempts
while [ "$left" -gt 0 ]; do
    if choose; then
        if [ -z "$target" ]; then
            echo "All $total pods are ready at revision $wanted."
            exit 0
        elif evict "$@"; then
            echo "Evicted $target."
            left=$attempts
            continue
        fi
    elif delete_stuck; then
        left=$attempts
        continue
    elif delete_halted "$@"; then
        echo "Deleted $target, which had halted."
        left=$attempts
        continue
    fi
    [ "$reason" = "$shown" ] || echo "Waiting: $reason." >&2
    shown=$reason
    left=$((left - 1))
    sleep "$interval"
    steady=$((steady + interval))
done
echo "The rollout is incomplete: $reason. The other pods keep running." \
    "Remove the cause, or apply the previous template, and run this script again." >&2
exit 1
