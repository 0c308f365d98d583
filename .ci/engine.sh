# shellcheck shell=bash
# Starts and stops a Docker engine. Source environment.sh first.

has_engine() {
  timeout 20 docker version >/dev/null 2>&1 </dev/null
}

# Starts an engine that runs until stop_engine is called. It is detached, with its output in a file: a daemon that
# inherited CI's output pipe would keep the job from ending.
start_engine() {
  engine=$(mktemp -d)
  as_root setsid --fork dockerd --group "$(id -gn)" --pidfile "$engine/pid" </dev/null >"$engine/log" 2>&1
  local deadline=$((SECONDS + 90))
  until has_engine; do
    if [ "$SECONDS" -ge "$deadline" ]; then
      echo "The Docker engine did not start. Its log ends with:" >&2
      tail -n 40 "$engine/log" >&2
      exit 1
    fi
    sleep 0.5
  done
}

# The engine deletes its pid file when it has stopped. A failure here does not change the build's result.
stop_engine() {
  local deadline=$((SECONDS + 30))
  if [ -e "$engine/pid" ] && as_root kill "$(as_root cat "$engine/pid")"; then
    while [ -e "$engine/pid" ] && [ "$SECONDS" -lt "$deadline" ]; do sleep 0.2; done
  fi
  rm -rf "$engine" || true
}
