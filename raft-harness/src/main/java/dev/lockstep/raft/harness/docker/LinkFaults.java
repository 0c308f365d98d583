package dev.lockstep.raft.harness.docker;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Drops and throttles packets between nodes, with rules inside their own network namespaces. */
final class LinkFaults {
    private static final int PACKET_BITS = 1500 * 8;

    private final Set<Sidecar> filtered = new LinkedHashSet<>();
    private final Map<Sidecar, List<Sidecar>> throttled = new LinkedHashMap<>();

    /** Drops at the receiver, so that the sender's kernel sees no error. */
    void cut(Sidecar from, Sidecar to) throws IOException, InterruptedException {
        filtered.add(to);
        to.run("iptables -A INPUT -s " + from.ip() + " -j DROP");
    }

    /** Drops both directions of the connections that {@code from} has open to {@code to}. */
    void halfOpen(Sidecar from, Sidecar to) throws IOException, InterruptedException {
        // The kernel's socket tables list an address as a hexadecimal word in native byte order.
        int address =
                ByteBuffer.wrap(InetAddress.getByName(from.ip()).getAddress())
                        .order(ByteOrder.nativeOrder())
                        .getInt();
        filtered.add(to);
        to.run(
                """
                peer=%s
                cat /proc/net/tcp* | while read -r _ local remote _; do
                    if [[ $local == *:%04X && $remote == *%08X:* ]]; then
                        port=$((16#${remote#*:}))
                        iptables -A INPUT -p tcp -s $peer --sport $port -j DROP
                        iptables -A OUTPUT -p tcp -d $peer --dport $port -j DROP
                    fi
                done
                """
                        .formatted(from.ip(), Sidecar.RAFT_PORT, address));
    }

    /**
     * Limits a link to one full packet per {@code delay}. Many kernels lack netem, which a constant
     * delay needs.
     */
    void slow(Sidecar from, Sidecar to, Duration delay) throws IOException, InterruptedException {
        List<Sidecar> targets = throttled.get(from);
        if (targets == null) {
            from.run("tc qdisc add dev eth0 root handle 1: htb");
            targets = new ArrayList<>();
            throttled.put(from, targets);
        }
        String script =
                "tc class replace dev eth0 parent 1: classid $class htb rate $rate burst 1 cburst 1 quantum 1500";
        if (!targets.contains(to)) {
            targets.add(to);
            script +=
                    "; tc qdisc add dev eth0 parent $class pfifo limit 1000"
                            + "; iptables -A OUTPUT -d $peer -j CLASSIFY --set-class $class";
        }
        filtered.add(from);
        long bitsPerSecond = Math.max(8, PACKET_BITS * 1000L / Math.max(1, delay.toMillis()));
        from.run(
                String.format(
                        Locale.ROOT,
                        "class=1:%x rate=%dbit peer=%s; %s",
                        targets.indexOf(to) + 1,
                        bitsPerSecond,
                        to.ip(),
                        script));
    }

    void heal() throws IOException, InterruptedException {
        for (Sidecar sidecar : List.copyOf(throttled.keySet())) {
            sidecar.run("tc qdisc del dev eth0 root");
            throttled.remove(sidecar);
        }
        for (Sidecar sidecar : filtered) {
            sidecar.run("iptables -F");
        }
        filtered.clear();
    }
}
