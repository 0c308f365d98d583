package dev.lockstep.raft.benchmarks.services;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.jackson.JsonCodecs;
import dev.lockstep.raft.jackson.JsonStateMachine;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * Places and reads back 50 orders per second in a nested JSON state. Each customer keeps the latest
 * six orders, so the state stays at a third of the heap.
 */
final class JsonService implements Service {
    private static final String GROUP = "shop";
    private static final int CUSTOMERS = 75_000;
    private static final int KEPT_ORDERS = 6;
    private static final int INITIAL_ORDERS = CUSTOMERS * KEPT_ORDERS;
    private static final int IMPORT_BATCH = 1000;
    private static final Codecs<Place, Total, Long> CODECS =
            JsonCodecs.of(Place.class, Total.class, Long.class);

    enum Status {
        OPEN,
        SENT
    }

    record Key(int tenant, long id) {}

    record Order(
            long id,
            long atMillis,
            int item,
            int count,
            int cents,
            int tax,
            int discount,
            int store,
            Status status,
            boolean paid,
            boolean gift) {}

    record Account(long balance, List<Order> orders) {}

    record Customer(long sinceMillis, Account account) {}

    record State(Map<Key, Customer> customers) {}

    record Place(List<Order> orders) {}

    /** Asks for the sum of the balances and of the kept orders' IDs, in a range of customers. */
    record Total(int first, int count) {}

    private static final class Shop extends JsonStateMachine<State, Place, Total, Long> {
        Shop() {
            super(CODECS, State.class, new State(Map.of()));
        }

        @Override
        protected Long apply(Place command, Command entry, EventSink events) {
            for (Order order : command.orders()) {
                Key key = key(order.id());
                Customer customer =
                        state().customers()
                                .getOrDefault(
                                        key,
                                        new Customer(order.atMillis(), new Account(0, List.of())));
                List<Order> orders = new ArrayList<>(customer.account().orders());
                if (orders.size() == KEPT_ORDERS) {
                    orders.remove(0);
                }
                orders.add(order);
                Account account = new Account(customer.account().balance() + order.cents(), orders);
                state().customers().put(key, new Customer(customer.sinceMillis(), account));
            }
            return (long) command.orders().size();
        }

        @Override
        protected Long read(Total query) {
            long total = 0;
            for (int i = query.first(); i < query.first() + query.count(); i++) {
                Account account = Objects.requireNonNull(state().customers().get(key(i))).account();
                total += account.balance() + account.orders().stream().mapToLong(Order::id).sum();
            }
            return total;
        }
    }

    @Override
    public Replica open(RaftHost host, Path directory, boolean joins) {
        var shop = Service.openGroup(host, GROUP, new Shop(), joins).typed(CODECS);
        return () -> "total " + shop.read(new Total(0, CUSTOMERS)).join();
    }

    @Override
    public Workload connect(RaftClient client, Calls calls) {
        var shop = client.group(GROUP).typed(CODECS);
        var session = shop.renewingSession();
        for (int id = 0; id < INITIAL_ORDERS; id += IMPORT_BATCH) {
            session.propose(
                            new Place(
                                    IntStream.range(id, id + IMPORT_BATCH)
                                            .mapToObj(JsonService::order)
                                            .toList()))
                    .join();
        }
        return new Workload() {
            @Override
            public int tasksPerSecond() {
                return 50;
            }

            @Override
            public void run(int task) {
                int id = INITIAL_ORDERS + task;
                Place command = new Place(List.of(order(id)));
                calls.make(
                        CODECS.commands().encode(command).size(), () -> session.propose(command));
                long total = calls.make(0, () -> shop.read(new Total(id % CUSTOMERS, 1)));
                calls.check(total == totalAfter(id), "a read does not match the customer's orders");
            }

            @Override
            public String expectedSummary(int tasks) {
                int end = INITIAL_ORDERS + tasks;
                return "total "
                        + IntStream.range(end - CUSTOMERS, end)
                                .mapToLong(JsonService::totalAfter)
                                .sum();
            }
        };
    }

    /** Computes the total of the customer whose latest order this is. */
    private static long totalAfter(int latest) {
        long total = 0;
        for (int id = latest, age = 0; id >= 0; id -= CUSTOMERS, age++) {
            total += order(id).cents() + (age < KEPT_ORDERS ? id : 0L);
        }
        return total;
    }

    private static Key key(long order) {
        int customer = (int) (order % CUSTOMERS);
        return new Key(customer % 7, customer);
    }

    private static Order order(int id) {
        return new Order(
                id,
                id * 1000L,
                id % 5003,
                1 + id % 3,
                100 + id % 9973,
                7,
                id % 11,
                id % 41,
                id % 9 == 0 ? Status.OPEN : Status.SENT,
                id % 9 != 0,
                id % 13 == 0);
    }
}
