package dev.lockstep.raft.harness.kv;

import dev.lockstep.raft.harness.cluster.Admin;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Administers the key-value server through its {@code RAFT.*} commands. */
final class KvAdmin implements Admin {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final String MEMBERS = "RAFT.MEMBERS";

    @Override
    public void transferLeadership(InetSocketAddress via, String target) throws IOException {
        KvCommands.send(via, TIMEOUT, "RAFT.TRANSFER", target);
    }

    @Override
    public void snapshot(InetSocketAddress via) throws IOException {
        KvCommands.send(via, TIMEOUT, "RAFT.SNAPSHOT");
    }

    @Override
    public void remove(InetSocketAddress via, String node) throws IOException {
        KvCommands.send(via, TIMEOUT, MEMBERS, "REMOVE", node);
    }

    @Override
    public void add(InetSocketAddress via, String node) throws IOException {
        KvCommands.send(via, TIMEOUT, MEMBERS, "ADD", node);
    }

    @Override
    public void replace(InetSocketAddress via, String node) throws IOException {
        KvCommands.send(via, TIMEOUT, MEMBERS, "REPLACE", node);
    }

    @Override
    public Set<String> voters(InetSocketAddress via) throws IOException {
        Object reply = KvCommands.send(via, TIMEOUT, MEMBERS);
        boolean changing = (Long) KvCommands.field(reply, "committed") == 0;
        Set<String> voters = new TreeSet<>();
        for (Object entry : (List<?>) KvCommands.field(reply, "members")) {
            List<?> member = (List<?>) entry;
            String role = (String) member.get(1);
            changing |= role.equals("joining") || role.equals("leaving");
            if (role.equals("voter")) {
                voters.add((String) member.get(0));
            }
        }
        if (changing) {
            throw new IOException("a membership change is in progress: " + reply);
        }
        return voters;
    }
}
