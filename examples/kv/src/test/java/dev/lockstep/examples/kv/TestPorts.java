package dev.lockstep.examples.kv;

import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.testkit.cluster.HeldPorts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Loopback ports that stay reserved until this JVM ends, also while their server is down. */
public final class TestPorts {
    private static final HeldPorts HELD = new HeldPorts();

    private TestPorts() {}

    public static synchronized List<Integer> reserve(int count) throws IOException {
        List<Integer> ports = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            ports.add(PeerAddress.parse(HELD.next("n")).port());
        }
        HELD.letHostsListen();
        return ports;
    }
}
