#!/usr/bin/env bash
# Prepares pods to stop for good: moves their shards to the other listed hosts, drains them, and removes them from
# all other groups. Exits with 0 only once no group needs them, so that their volumes can be deleted. It then annotates
# the pods, which the chart requires of a sharded service.
#
# The script stops no pod and keeps no state: interrupt it and run it again at any time.
set -euo pipefail

usage() {
    cat >&2 <<END
usage: $0 [--release NAME] [--namespace NAME] [--via POD] POD...
The defaults are the release kv and kubectl's current namespace. The commands run in the first pod, or in --via.
END
    exit 2
}

die() {
    echo "$*" >&2
    exit 1
}

name=kv scope='' via=''
while [[ ${1:-} == -* && -n ${2:-} ]]; do
    case $1 in
    --release) name=$2 ;;
    -n | --namespace) scope=$2 ;;
    --via) via=$2 ;;
    *) usage ;;
    esac
    shift 2
done
[[ $# -gt 0 && " $*" != *" -"* ]] || usage
via=${via:-$name-0}
command -v jq >/dev/null || die "This script needs jq."

kubectl() {
    command kubectl ${scope:+"--namespace=$scope"} "$@"
}

lockstep() {
    kubectl exec "$via" -c kv -- lockstep "$@"
}

pods=$*
query() {
    jq -r --arg pods "$pods" '($pods | split(" ")) as $pods |
        def sets: [.groups[].group] as $all |
            [$all[] | capture("^(?<set>.+)-[0-9]+-of-[0-9]+$").set] | unique | map(select(. + "-directory" | IN($all[])));
        '"$1"
}

# Lowering replicas stops the last pods, whichever ones were retired.
replicas=$(kubectl get statefulset "$name" -o 'jsonpath={.spec.replicas}')
last=" $name-witness-0 "
while [[ " $pods " == *" $name-$((replicas - 1)) "* ]]; do
    replicas=$((replicas - 1)) last="$last$name-$replicas "
done
for pod; do
    [[ $last == *" $pod "* ]] || die "Only the witness and the last pods of $name can leave, not $pod. Nothing was changed."
    [ "$pod" != "$via" ] || die "$pod runs the commands, so it must stay. Nothing was changed."
done
trap '[ $? = 0 ] || echo "Not retired: $pods. Keep the pods and their volumes, remove the cause, and run this script again." >&2' EXIT

groups=$(lockstep members list --all-groups --json)
sets=$(query 'sets[]' <<<"$groups")
for set in $sets; do
    status=$(lockstep shards status --set "$set" --json) || true # the new list may be what a blocked move needs
    hosts=$(query '[.sets[0].hosts[] | select(.listed).node] - $pods | join(",")' <<<"$status")
    lockstep shards hosts "$hosts" --set "$set"
done

for pod; do
    ready=$(kubectl get pod "$pod" -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}')
    if [ "$ready" = True ]; then
        lockstep drain "$pod"
        kubectl wait pod "$pod" --for=condition=Ready=false --timeout=2m # the service then sends it no new clients
    fi
done

others=$(query 'sets as $sets | .groups[].group | select(IN($sets[]) or (sub("-(directory|[0-9]+-of-[0-9]+)$"; "") | IN($sets[]) | not))' <<<"$groups")
for pod; do
    # shellcheck disable=SC2046,SC2086 # one option for each group
    [ -z "$others" ] || lockstep members remove "$pod" --parallel 32 $(printf -- '--group=%s ' $others)
done

# A running host stays a learner of each directory. A group without a leader may report outdated members.
needing=$(lockstep members list --all-groups --json |
    query '[.groups[] | select(.leader == null or any(.voters[], .witnesses[]; IN($pods[]))).group] | join(", ")')
[ -z "$needing" ] || die "These groups have no leader, or still need one of the pods: $needing"
kubectl annotate pod "$@" lockstep.dev/retired=true --overwrite >/dev/null
echo "No group needs $pods any more."
