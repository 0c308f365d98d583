# shellcheck shell=bash
# Functions for the scripts in this folder, which source this file from the root of the checkout.

# JVM options for a run of minutes, in which the optimizing compiler's defaults cost more than they save.
light_optimization="-XX:-NeverActAsServerClassMachine -XX:TieredStopAtLevel=4"
light_optimization+=" -XX:MaxInlineLevel=4 -XX:FreqInlineSize=100 -XX:Tier4CompileThreshold=40000"
light_optimization+=" -XX:Tier4InvocationThreshold=15000 -XX:Tier4MinInvocationThreshold=2000"

as_root() {
  if [ "$(id -u)" -eq 0 ]; then
    "$@"
  else
    sudo -n "$@"
  fi
}

# Makes the programs that .ci/tools installs available. The machine's own come first.
use_tools() {
  PATH=$PATH:/usr/sbin:/sbin:$PWD/target/redis:$PWD/target/promtool/usr/bin:$PWD/target/gradle/bin
}
