#!/usr/bin/env bash
# Restores local backup files or sets on the idle pods of a release; see ../README.md.
#
# A store belongs to its log, and a service may keep it anywhere in /data. The script therefore moves everything on
# each data volume to /data/old-TIME. It does so only after every full node has restored the backups in a staging
# directory, and deletes nothing but that directory. After a failure, run it again.
# shellcheck disable=SC2016 # the pods' shell expands the quoted commands
set -euo pipefail

usage() {
    cat >&2 <<END
usage: $0 [--release NAME] [--namespace NAME] BACKUP... --cluster NEW-NAME [OPTION...]
The defaults are the release kv and kubectl's current namespace. The options are those of 'lockstep storage restore'.
--voters defaults to all full nodes, so --keep-voters leaves out the pods that have left since the backup.
END
    exit 2
}

die() {
    echo "$* No data was changed." >&2
    exit 1
}

name=kv scope='' backups=()
while [[ ${1:-} != --cluster && ${1:-} != --cluster=* ]]; do
    [ -n "${2:-}" ] || usage
    case $1 in
    --release) name=$2 && shift ;;
    -n | --namespace) scope=$2 && shift ;;
    -*) usage ;;
    *) [ -r "$1" ] || die "$1 cannot be read."; backups+=("$1") ;;
    esac
    shift
done
[[ ${#backups[@]} -gt 0 && $* != --cluster ]] || usage
for option; do # here, these would leave the script on another cluster
    case $option in --release | --release=* | -n | --namespace | --namespace=*) usage ;; esac
done

kubectl() {
    command kubectl ${scope:+"--namespace=$scope"} "$@"
}

# Arguments: POD COMMAND...
run() {
    kubectl exec "$1" -c kv -- "${@:2}"
}

# Arguments: POD FILE TARGET
copy() {
    kubectl exec -i "$1" -c kv -- sh -c 'install -d "${0%/*}" && cat >"$0"' "$3" <"$2"
}

replicas=$(kubectl get statefulset "$name" -o 'jsonpath={.spec.replicas}')
witness=$(kubectl get statefulset "$name-witness" --ignore-not-found -o 'jsonpath={.metadata.name}')
nodes=$name-0
for ((i = 1; i < replicas; i++)); do nodes="$nodes $name-$i"; done
[[ " $*" == *" --voters"* ]] || set -- "$@" --voters "${nodes// /,}"

for pod in $nodes ${witness:+$witness-0}; do
    run "$pod" sh -c 'test -z "$LOCKSTEP_NODE"' || die "$pod is not an idle pod. Set restore.enabled=true first."
done

staging=/data/lockstep-restore
for pod in $nodes; do
    run "$pod" rm -rf $staging
    copies=()
    for backup in "${backups[@]}"; do
        target=$staging/${#copies[@]}/$(basename "$backup")
        copies+=("$target")
        if [ -d "$backup" ]; then
            for file in "$backup"/*; do copy "$pod" "$file" "$target/${file##*/}"; done
        else
            copy "$pod" "$backup" "$target"
        fi
    done
    run "$pod" lockstep storage restore "${copies[@]}" --into $staging/raft --node "$pod" --yes "$@" ||
        die "The restore failed on $pod. If you do not repeat it, delete $staging on each pod."
done

old=/data/old-$(date +%s)
for pod in $nodes ${witness:+$witness-0}; do
    run "$pod" sh -ec 'install -d "$0"
        for entry in /data/* /data/.[!.]*; do
            case $entry in /data/old-[0-9]* | /data/lost+found | "$1") continue ;; esac
            [ ! -e "$entry" ] || mv "$entry" "$0"
        done' "$old" $staging
done
echo "The former data is in $old on each pod."

for pod in $nodes; do
    run "$pod" mv -T $staging/raft /data/raft
    run "$pod" rm -r $staging
done
echo "The restored data is now in /data/raft."
