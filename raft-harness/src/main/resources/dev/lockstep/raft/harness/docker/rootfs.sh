#!/usr/bin/env bash
# Writes a root file system for 'docker import' to standard output. It is made of this Linux machine's own programs,
# so that no image has to be pulled.
#   rootfs.sh jre      a Java runtime, linked from JAVA_HOME or the JDK on the PATH
#   rootfs.sh tools    the programs that inject faults
# Further arguments name more programs to include.
set -euo pipefail
umask 022
PATH=${JAVA_HOME:+$JAVA_HOME/bin:}$PATH:/usr/sbin:/sbin

die() {
    echo "$1" >&2
    exit 1
}

[ "$(uname)" = Linux ] || die "an image can be made of local programs only on Linux"
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
chmod 755 "$root"
mkdir -p "$root"/{bin,run}
mkdir -m 1777 "$root/tmp"

add_libraries_of() {
    # ldd fails on a static program, which needs no libraries.
    { ldd "$@" || true; } | sed -n 's|^\t[^/]*\(/.*\) (0x.*|\1|p' | sort -u | while read -r library; do
        [[ $library == "$root"/* ]] || install -D "$library" "$root$library"
    done
}

add_programs() {
    local name path
    for name; do
        path=$(type -P "$name") || die "'$name' is not installed"
        install "$path" "$root/bin/$name"
        add_libraries_of "$path"
    done
}

add_programs bash cat install ls "${@:2}"
ln -s bash "$root/bin/sh"

case ${1:-} in
    jre)
        strip=--strip-debug
        type -P objcopy >/dev/null || strip=--strip-java-debug-attributes
        jlink -J-XX:TieredStopAtLevel=1 "$strip" --no-man-pages --no-header-files --output "$root/opt/jre" \
            --add-modules java.logging,java.naming,java.xml,jdk.crypto.ec,jdk.jfr,jdk.management,jdk.naming.dns,jdk.unsupported >&2
        "$root/opt/jre/bin/java" -Xshare:dump >&2
        add_libraries_of "$root"/opt/jre/{bin/java,lib/*.so,lib/server/*.so}
        # Netty's native transports and RocksDB link to these libraries, which the JVM may not.
        libc=$(ldd "$root/opt/jre/bin/java" | sed -n 's|.*=> \(.*\)/libc\.so.*|\1|p')
        for library in "$libc"/lib{dl.so.2,pthread.so.0,rt.so.1,stdc++.so.6,gcc_s.so.1}; do
            [ ! -e "$library" ] || install -D "$library" "$root$library"
        done
        ln -s /opt/jre/bin/java "$root/bin/java"
        ;;
    tools)
        add_programs grep iptables mv sleep
        for optional in strace tc; do
            ! type -P "$optional" >/dev/null || add_programs "$optional"
        done
        shopt -s nullglob
        for library in /usr/lib*/{,*/}{xtables/libxt_{standard,tcp,CLASSIFY}.so,faketime/libfaketimeMT.so.1}; do
            install -D "$library" "$root$library"
            add_libraries_of "$library"
        done
        ;;
    *) die "usage: rootfs.sh jre|tools [PROGRAM...]" ;;
esac
tar -C "$root" --sort=name --mtime=@0 --owner=0 --group=0 -c .
