# shellcheck shell=bash
# Kubernetes sends SIGTERM only to a container's first process, which is the script that loads this file.

# Runs a command and returns its exit code. After SIGTERM, stops the command and exits with code 130.
run_interruptibly() {
  "$@" &
  trap 'kill -TERM $! || true; wait; exit 130' TERM
  wait $!
}
