package dev.lockstep.raft.shards;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Gives each item a number of hosts, so that the hosts' loads are as even as the rules allow and
 * few items go to a host that does not have them. It keeps what it can, fills the gaps from the
 * least loaded hosts, and then shifts items from more to less loaded hosts until none can be.
 */
final class Balancer {
    /** What the caller knows of items and hosts, which are numbered from 0. */
    interface Rules {
        /** Returns 0 if the host has the item, or a higher cost of giving it the item. */
        int cost(int item, int host);

        /** Returns whether the host may have the item beside the others. */
        boolean allows(int item, int host, BitSet others);
    }

    private final int hosts;
    private final Rules rules;
    private final BitSet[] hostsOf;
    private final BitSet[] itemsOf;
    private final int[] load;

    private Balancer(int items, int hosts, Rules rules) {
        this.hosts = hosts;
        this.rules = rules;
        hostsOf = Stream.generate(BitSet::new).limit(items).toArray(BitSet[]::new);
        itemsOf = Stream.generate(BitSet::new).limit(hosts).toArray(BitSet[]::new);
        load = new int[hosts];
    }

    /** Returns the hosts of each item. The rules must allow that many for each. */
    static BitSet[] assign(int items, int hosts, int perItem, Rules rules) {
        Balancer balancer = new Balancer(items, hosts, rules);
        for (boolean keepOnly : new boolean[] {true, false}) {
            for (int item = 0; item < items; item++) {
                balancer.fill(item, perItem, keepOnly);
            }
        }
        boolean shifted = true;
        while (shifted) {
            shifted = balancer.shift();
        }
        return balancer.hostsOf;
    }

    private void fill(int item, int perItem, boolean keepOnly) {
        // Ties go to hosts in an order of the item's own, so that a host shares items with many
        // others, and all of them can send its replicas to a successor.
        Comparator<Integer> order =
                Comparator.<Integer>comparingInt(host -> load[host])
                        .thenComparingInt(host -> rules.cost(item, host))
                        .thenComparingLong(host -> tieBreak(item, host));
        while (hostsOf[item].cardinality() < perItem) {
            Optional<Integer> best =
                    IntStream.range(0, hosts)
                            .filter(host -> !keepOnly || rules.cost(item, host) == 0)
                            .filter(host -> mayTake(item, host))
                            .boxed()
                            .min(order);
            if (best.isEmpty() && keepOnly) {
                return;
            }
            add(item, best.orElseThrow());
        }
    }

    private static long tieBreak(int item, int host) {
        return KeyHash.of(new byte[] {(byte) item, (byte) (item >> 8), (byte) host});
    }

    private boolean mayTake(int item, int host) {
        return !hostsOf[item].get(host) && rules.allows(item, host, hostsOf[item]);
    }

    /** Shifts one unit of load to a host with at least two fewer. Returns false if none can be. */
    private boolean shift() {
        List<Integer> byLoad =
                IntStream.range(0, hosts)
                        .boxed()
                        .sorted(Comparator.comparingInt(host -> -load[host]))
                        .toList();
        int lowest = load[byLoad.get(hosts - 1)];
        for (int source : byLoad) {
            if (load[source] - lowest >= 2 && shiftFrom(source)) {
                return true;
            }
        }
        return false;
    }

    /** Searches breadth first, because a zone may allow only a chain of moves. */
    private boolean shiftFrom(int source) {
        int[] giver = new int[hosts];
        Arrays.fill(giver, -1);
        giver[source] = source;
        int[] given = new int[hosts];
        Queue<Integer> queue = new ArrayDeque<>(List.of(source));
        while (!queue.isEmpty()) {
            int from = queue.remove();
            int end = -1;
            for (int to = 0; to < hosts; to++) {
                if (giver[to] < 0 && (given[to] = cheapest(from, to)) >= 0) {
                    giver[to] = from;
                    queue.add(to);
                    if (load[source] - load[to] >= 2 && (end < 0 || load[to] < load[end])) {
                        end = to;
                    }
                }
            }
            if (end >= 0 && moveAlong(giver, given, source, end)) {
                return true;
            }
        }
        return false;
    }

    /** Returns false, with nothing changed, if two moves of one item together break a rule. */
    private boolean moveAlong(int[] giver, int[] given, int source, int to) {
        if (to == source) {
            return true;
        }
        int item = given[to];
        remove(item, giver[to]);
        if (mayTake(item, to)) {
            add(item, to);
            if (moveAlong(giver, given, source, giver[to])) {
                return true;
            }
            remove(item, to);
        }
        add(item, giver[to]);
        return false;
    }

    /** Returns the item that costs the least to move between two hosts, or -1 if none may. */
    private int cheapest(int from, int to) {
        int best = -1;
        long bestCost = Long.MAX_VALUE;
        BitSet items = itemsOf[from];
        for (int item = items.nextSetBit(0); item >= 0; item = items.nextSetBit(item + 1)) {
            BitSet holders = hostsOf[item];
            holders.clear(from);
            if (mayTake(item, to)) {
                // Among equals, take the item with the fewest other moves, so moves run in
                // parallel.
                long cost = (long) (rules.cost(item, to) - rules.cost(item, from)) << 32;
                for (int host = holders.nextSetBit(0);
                        host >= 0;
                        host = holders.nextSetBit(host + 1)) {
                    cost += rules.cost(item, host);
                }
                if (cost < bestCost) {
                    best = item;
                    bestCost = cost;
                }
            }
            holders.set(from);
        }
        return best;
    }

    private void add(int item, int host) {
        hostsOf[item].set(host);
        itemsOf[host].set(item);
        load[host]++;
    }

    private void remove(int item, int host) {
        hostsOf[item].clear(host);
        itemsOf[host].clear(item);
        load[host]--;
    }
}
