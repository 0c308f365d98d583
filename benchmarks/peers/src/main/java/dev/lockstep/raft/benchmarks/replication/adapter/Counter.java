package dev.lockstep.raft.benchmarks.replication.adapter;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;

/** The replicated state: a count of commands and a hash of their bytes and order. Thread-safe. */
final class Counter {
    record State(long count, long hash) {}

    private long count;
    private long hash;

    static List<Counter> perGroup(NodeConfig config) {
        return Stream.generate(Counter::new).limit(config.groups()).toList();
    }

    /** Combines the states of all groups, in their order. */
    static String digest(List<Counter> counters) {
        long count = 0;
        long hash = 0;
        for (Counter counter : counters) {
            State state = counter.state();
            count += state.count();
            hash = 31 * (31 * hash + state.count()) + state.hash();
        }
        return new State(count, hash).toString();
    }

    static byte[] encode(long count) {
        byte[] bytes = new byte[Long.BYTES];
        ByteBuffer.wrap(bytes).putLong(count);
        return bytes;
    }

    synchronized long apply(ByteBuffer command) {
        // Reads words, so that heap, direct and read-only buffers cost the same.
        long sum = command.remaining();
        int at = command.position();
        for (; at + Long.BYTES <= command.limit(); at += Long.BYTES) {
            sum += command.getLong(at);
        }
        for (; at < command.limit(); at++) {
            sum += command.get(at);
        }
        hash = 31 * hash + sum;
        return ++count;
    }

    synchronized State state() {
        return new State(count, hash);
    }

    synchronized void restore(State state) {
        count = state.count();
        hash = state.hash();
    }
}
