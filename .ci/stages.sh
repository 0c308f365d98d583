# shellcheck shell=bash
# Times the stages of .ci/run, and remembers the files with which three of them last passed.

times=$PWD/target/ci-times

# The files that each of these stages tests, apart from code that 'verify' tests too.
declare -A own_files=(
  [chart]=".ci/chart deploy/helm deploy/kubernetes deploy/prometheus"
  [platforms]=".ci/platforms project-checks/src/test/java/dev/lockstep/checks/platforms
    raft-storage/src/main/java/dev/lockstep/raft/storage/io"
  [release]=".ci/release scripts/release scripts/modules pom.xml raft-*/pom.xml extensions/*/pom.xml
    docs/internals/releasing.md docs/guides/getting-started.md docs/guides/backup.md"
)

fingerprint() {
  # shellcheck disable=SC2086 # a list of paths
  { git ls-tree -r HEAD -- ${own_files[$1]} && git diff HEAD -- ${own_files[$1]}; } | git hash-object --stdin
}

# Succeeds if the version is that of a release, or if the stage has not passed with its files as they are now.
is_due() {
  ! grep -m1 '<version>' pom.xml | grep -q -- -SNAPSHOT || ! grep -qsx "$(fingerprint "$1")" ".ci/passed/$1"
}

# timed NAME COMMAND...
# Notes the wall time, and the CPU time of all processes that the command has waited for. Call it outside of any
# condition, or the command's own failures would not stop it.
timed() (
  started=$SECONDS
  note() {
    times >"$times.$1" # a pipe would be a new process, without children
    awk -v name="$1" -v wall=$((SECONDS - started)) '{ gsub(/[ms]/, " "); cpu += 60 * ($1 + $3) + $2 + $4 }
      END { printf "%s %d %d\n", name, wall, cpu }' "$times.$1" >>"$times"
    rm "$times.$1"
  }
  # shellcheck disable=SC2064 # the name is expanded now
  trap "note $1" EXIT
  files=${own_files[$1]:+$(fingerprint "$1")}
  "${@:2}"
  [ -z "$files" ] || echo "$files" >".ci/passed/$1"
)

print_times() {
  printf '\n%-40s %8s %8s\n' 'Stage or module' 'Wall, s' 'CPU, s'
  sort -k3,3nr "$times" | awk '{ printf "%-40s %8d %8d\n", $1, $2, $3 }'
  printf '%-40s %8d\n' 'Whole run; stages and modules overlap' "$SECONDS"
}
