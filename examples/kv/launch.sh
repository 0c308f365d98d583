# Sourced by server and demo: functions that find Java, build the server and compute its class path.

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
separator=:
case $OSTYPE in msys* | cygwin*) here=$(cygpath -m "$here") separator=';' ;; esac # for a Windows JVM
root=$(cd "$here/../.." && pwd)
java=java
if [ -n "${JAVA_HOME:-}" ]; then
    java=$JAVA_HOME/bin/java
fi

die() {
    echo "$(basename "$0"): $1" >&2
    exit 1
}

need_java() {
    command -v "$java" >/dev/null 2>&1 || die "JDK 25 or later is required: '$java' was not found. Install a JDK or set JAVA_HOME."
    local version
    version=$("$java" -XshowSettings:properties -version 2>&1 | tr -d '\r' | sed -n 's/^ *java\.specification\.version = //p')
    version=${version#1.}
    [ "${version:-0}" -ge 25 ] 2>/dev/null || die "JDK 25 or later is required: '$java' has version ${version:-unknown}. Set JAVA_HOME."
}

need_build_tools() {
    local compiler=${java%java}javac
    command -v "$compiler" >/dev/null 2>&1 || die "building requires JDK 25 or later, not just a Java runtime: '$compiler' was not found."
    command -v mvn >/dev/null 2>&1 || die "building requires Maven 3.10 or later: 'mvn' is not on the PATH."
}

server_jar() {
    local jar
    for jar in "$here"/target/example-kv-*.jar; do
        case $jar in
            *-sources.jar | *-javadoc.jar | *-tests.jar) ;;
            *) [ -e "$jar" ] && echo "$jar" && return ;;
        esac
    done
}

is_built() {
    [ -n "$(server_jar)" ] && [ -n "$(ls "$here"/target/lib/raft-core-*.jar 2>/dev/null)" ]
}

is_up_to_date() {
    local jar
    jar=$(server_jar)
    [ -z "$(find "$root"/pom.xml "$root"/{raft-{core,storage,transport-netty},extensions/raft-{config,metrics-micrometer}}/{pom.xml,src/main} "$here"/{pom.xml,src/main} -newer "$jar" -type f -print -quit 2>/dev/null)" ]
}

build() {
    need_build_tools
    echo "$(basename "$0"): building, which takes a minute the first time" >&2
    (cd "$root" && mvn -B -q -Dquick -Dmaven.test.skip=true -pl examples/kv -am package </dev/null >&2) || die "the build failed; see above."
    is_built || die "the build did not produce $here/target/example-kv-*.jar."
    touch "$(server_jar)" # Maven does not rewrite the jar if only its dependencies changed
}

class_path() {
    echo "$(server_jar)$separator$here/target/lib/*"
}
