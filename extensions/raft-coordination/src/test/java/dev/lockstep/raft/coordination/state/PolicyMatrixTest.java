package dev.lockstep.raft.coordination.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.CoordinationPolicy;
import dev.lockstep.raft.coordination.inspect.LockKind;
import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.coordination.state.data.BucketFormat;
import dev.lockstep.raft.coordination.state.data.BucketTable;
import dev.lockstep.raft.coordination.state.data.CounterTable;
import dev.lockstep.raft.coordination.state.data.LatchTable;
import dev.lockstep.raft.coordination.state.data.MapFormat;
import dev.lockstep.raft.coordination.state.data.RateLimit;
import dev.lockstep.raft.coordination.state.lease.LeaseNames;
import dev.lockstep.raft.coordination.state.lease.LeaseOwners;
import dev.lockstep.raft.coordination.state.lease.LeaseTable;
import dev.lockstep.raft.coordination.state.lease.PermitRequest;
import dev.lockstep.raft.coordination.state.lease.PermitTable;
import dev.lockstep.raft.coordination.state.lease.RevocationNotice;
import dev.lockstep.raft.coordination.state.structure.Wire;
import dev.lockstep.raft.model.Payload;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks every combination of rights against every command, query and topic. The operations are
 * found by probing the state machine, so a new one fails here until it has a sample.
 */
class PolicyMatrixTest {
    private static final String OWNER = "app";
    private static final Payload VALUE = Payload.of("v");
    private static final Duration TTL = Duration.ofSeconds(1);

    /** By the name of the builder's method. */
    private static final Map<String, Consumer<CoordinationPolicy.Builder>> RIGHTS =
            new TreeMap<>(
                    Map.of(
                            "readKeys", builder -> builder.readKeys("m", "p/"),
                            "writeKeys", builder -> builder.writeKeys("m", "p/"),
                            "observe", builder -> builder.observe("p/"),
                            "use", builder -> builder.use("p/"),
                            "readAll", CoordinationPolicy.Builder::readAll,
                            "inspect", CoordinationPolicy.Builder::inspect,
                            "revokeLeases", CoordinationPolicy.Builder::revokeLeases));

    private static final List<Client> CLIENTS =
            IntStream.range(0, 1 << RIGHTS.size()).mapToObj(Client::of).toList();

    /** A key of a map, or the name of another structure, and whether the rights cover it. */
    private record Target(String map, String name, boolean keyInside, boolean nameInside) {}

    private static final List<Target> TARGETS =
            List.of(
                    new Target("m", "p/", true, true),
                    new Target("m", "p/x", true, true),
                    new Target("m", "p", false, false),
                    new Target("m", "p0", false, false),
                    new Target("m", "P/x", false, false),
                    new Target("m", "q/p/", false, false),
                    new Target("mp", "/x", false, false),
                    new Target("m2", "p/x", false, true));

    /** A policy, and what the guide says that it allows. */
    private record Client(Set<String> rights, CoordinationPolicy policy) {
        static Client of(int bits) {
            List<String> all = List.copyOf(RIGHTS.keySet());
            Set<String> rights = new TreeSet<>();
            CoordinationPolicy.Builder builder = CoordinationPolicy.builder(OWNER);
            for (int i = 0; i < all.size(); i++) {
                if ((bits >> i & 1) == 1) {
                    rights.add(all.get(i));
                    RIGHTS.get(all.get(i)).accept(builder);
                }
            }
            return new Client(rights, builder.build());
        }

        boolean has(String... anyOf) {
            return Stream.of(anyOf).anyMatch(rights::contains);
        }

        boolean reads(Target target) {
            return has("readAll") || (target.keyInside && has("readKeys", "writeKeys"));
        }

        boolean writes(Target target) {
            return target.keyInside && has("writeKeys");
        }

        boolean observes(Target target) {
            return has("readAll") || (target.nameInside && has("observe", "use"));
        }

        boolean uses(Target target) {
            return target.nameInside && has("use");
        }

        boolean leases() {
            return has("writeKeys", "use");
        }

        boolean writesAnything() {
            return leases() || has("revokeLeases");
        }
    }

    private final Set<String> sampled = new TreeSet<>();

    @Test
    void everyRightIsInTheMatrix() {
        assertThat(
                        Stream.of(CoordinationPolicy.Builder.class.getMethods())
                                .filter(each -> each.getReturnType() == each.getDeclaringClass())
                                .map(Method::getName))
                .containsExactlyInAnyOrderElementsOf(RIGHTS.keySet());
    }

    @Test
    void commandsNeedTheirRights() {
        owned(LeaseTable.grant(TTL), Client::leases);
        owned(LeaseTable.renew(List.of(7L)), Client::leases);
        command(
                LeaseTable.revoke(List.of(7L)),
                client -> client.has("revokeLeases") && client.has("inspect"),
                Client::leases);
        plain(InspectionFormat.revoke(7), client -> client.has("revokeLeases"));
        owned(PermitTable.release(7, 1, 1), Client::leases);
        RevocationNotice notice = new RevocationNotice(7, 1);
        notice.commands().forEach(step -> plain(step, client -> client.has("revokeLeases")));
        owned(notice.removal(), Client::leases);
        owned(PermitTable.release(7, (1L << 61) + 1, 9), Client::leases); // would raise the floor
        owned(PermitTable.downgrade(7, 1), Client::leases);
        owned(LeaseNames.record(7, "name"), Client::leases);
        for (Target target : TARGETS) {
            String name = target.name;
            for (String kind : PermitRequest.KINDS) {
                owned(acquire(kind + name), client -> client.uses(target));
            }
            RateLimit limit = new RateLimit(name, 1, 1, 1);
            Stream.of(
                            CounterTable.add(name, 1),
                            CounterTable.set(name, 1),
                            CounterTable.compareAndSet(name, 1, 2),
                            BucketTable.request(limit, 1),
                            BucketFormat.reserve(limit, 1, 1),
                            BucketFormat.cancel(limit, 1),
                            LatchTable.trySet(name, 1),
                            LatchTable.countDown(name),
                            LatchTable.delete(name),
                            LatchTable.observe(name))
                    .forEach(command -> plain(command, client -> client.uses(target)));
            Stream.of(Write.put(name, VALUE), Write.deletePrefix(name))
                    .map(change -> MapFormat.commit(target.map, Transaction.of(change)))
                    .forEach(command -> plain(command, client -> client.writes(target)));
        }
        Stream.of(
                        LeaseTable.expire(1, List.of()),
                        MapFormat.expire(),
                        Quota.set(1),
                        LeaseOwners.wrap(1, LeaseTable.revoke(List.of(7L))),
                        acquire(LeaseNames.QUEUE + 8),
                        acquire("xp/"),
                        MapFormat.commit("m", Transaction.of(Write.deleteAll())))
                .forEach(command -> plain(command, client -> false));

        assertThat(sampled).containsAll(operations(new CoordinationMachine()::validateProposal));
    }

    @Test
    void everyChangeInEitherBranchNeedsItsRight() {
        List<Class<?>> kinds = new ArrayList<>();
        for (Target target : TARGETS) {
            Write.Put put = Write.put(target.name, VALUE);
            Write.Put leased = new Write.Put(target.name, VALUE, 7);
            Write first = Write.put("p/first", VALUE);
            for (Write change :
                    List.of(
                            put,
                            leased,
                            put.withTtl(TTL),
                            leased.withTtl(TTL),
                            Write.delete(target.name),
                            Write.deletePrefix(target.name + "x"))) {
                kinds.add(change.getClass());
                for (Transaction transaction :
                        List.of(
                                Transaction.of(change),
                                Transaction.of(first, change),
                                Transaction.of(first).otherwise(change))) {
                    Payload command = MapFormat.commit(target.map, transaction);
                    if (change.equals(leased) || change.equals(leased.withTtl(TTL))) {
                        owned(command, client -> client.writes(target));
                    } else {
                        plain(command, client -> client.writes(target));
                    }
                }
            }
        }
        assertThat(kinds).containsAll(records(Write.class));
    }

    @Test
    void everyConditionNeedsItsRightAndSomeRightToWrite() {
        List<Class<?>> kinds = new ArrayList<>();
        plain(MapFormat.commit("m", Transaction.of()), Client::writesAnything);
        for (Target target : TARGETS) {
            String name = target.name;
            for (Compare condition :
                    List.of(
                            Compare.exists(name),
                            Compare.absent(name),
                            Compare.revision(name, 1),
                            Compare.value(name, VALUE),
                            Compare.lockHeld(name, 1),
                            Compare.readLockHeld(name, 1))) {
                kinds.add(condition.getClass());
                Predicate<Client> sees =
                        client ->
                                condition instanceof Compare.Held
                                        ? client.observes(target)
                                        : client.reads(target);
                Transaction alone = Transaction.when(condition);
                plain(MapFormat.commit(target.map, alone), sees.and(Client::writesAnything));
                plain(
                        MapFormat.commit(target.map, alone.then(Write.delete("p/own"))),
                        sees.and(client -> target.map.equals("m") && client.has("writeKeys")));
            }
        }
        assertThat(kinds).containsAll(records(Compare.class));
    }

    @Test
    void queriesNeedTheirRights() {
        query(PermitTable.grants(0), client -> true);
        query(InspectionFormat.atomicLongs("", "p/", 1), client -> client.has("readAll"));
        query(InspectionFormat.leasesOf("a", 0, 1), client -> client.has("inspect"));
        query(
                PermitTable.grants(7),
                client -> client.leases() || (client.has("revokeLeases") && client.has("inspect")));
        query(PermitTable.status(LeaseNames.QUEUE + 7), client -> false);
        query(MapFormat.pageQuery("m", "", "p/", 1), client -> client.has("readAll"));
        Stream.of(
                        InspectionFormat.locks(LockKind.LOCK, "p/", 1),
                        InspectionFormat.lock(LockKind.LOCK, "p/"),
                        InspectionFormat.leases(0, 1),
                        InspectionFormat.lease(7),
                        InspectionFormat.maps("", 1))
                .forEach(query -> query(query, client -> client.has("inspect")));
        for (Target target : TARGETS) {
            String name = target.name;
            query(MapFormat.get(target.map, name), client -> client.reads(target));
            query(MapFormat.pageQuery(target.map, name, "a", 1), client -> client.reads(target));
            query(CounterTable.get(name), client -> client.observes(target));
            query(InspectionFormat.atomicLongs(name, "", 1), client -> client.observes(target));
            query(
                    InspectionFormat.latches(name, "", 1),
                    client -> client.observes(target) || client.has("inspect"));
            query(LatchTable.get(name), client -> client.observes(target));
            for (String kind : PermitRequest.KINDS) {
                query(PermitTable.status(kind + name), client -> client.observes(target));
            }
        }

        assertThat(sampled).containsAll(operations(new CoordinationMachine()::query));
    }

    @Test
    void subscriptionsNeedTheirRights() {
        topic(PermitTable.grantTopic(7), Client::leases);
        topic(MapFormat.topic("m", ""), client -> client.has("readAll"));
        for (Target target : TARGETS) {
            String name = target.name;
            topic(MapFormat.topic(target.map, name), client -> client.reads(target));
            Stream.of(
                            PermitTable.electionTopic(PermitRequest.ELECTION + name),
                            LatchTable.topic(name),
                            BucketFormat.topic(new RateLimit(name, 1, 1, 1)))
                    .forEach(topic -> topic(topic, client -> client.observes(target)));
        }
        for (char kind = 'a'; kind <= 'z'; kind++) {
            if (!sampled.contains(kind + "/")) {
                topic(kind + "/2/p/", client -> false);
            }
        }
        Stream.of("", "m", "m/", "m/1", "m/1/", "m/0/", "m/01/m", "c/3/p/", "l/", "l/7")
                .forEach(partial -> topic(partial, client -> false));
    }

    @Test
    void sessionsNeedSomeRightToWrite() {
        for (Client client : CLIENTS) {
            assertThat(client.policy.allowsSessions())
                    .as("%s", client.rights)
                    .isEqualTo(client.writesAnything());
        }
    }

    @Test
    void revokerLearnsThatForcingNeedsInspect() {
        CoordinationPolicy revoker = CoordinationPolicy.builder(OWNER).revokeLeases().build();
        assertThat(revoker.missingForCommand(LeaseTable.revoke(List.of(7L)))).isEqualTo("inspect");
    }

    private static Payload acquire(String queue) {
        return PermitTable.acquire(7, 1, new PermitRequest(queue, 1, 1, ""), 1, true);
    }

    private void plain(Payload command, Predicate<Client> allowed) {
        command(command, allowed, client -> false);
    }

    private void owned(Payload command, Predicate<Client> allowed) {
        command(command, client -> false, allowed);
    }

    private void command(Payload command, Predicate<Client> unchanged, Predicate<Client> asOwner) {
        Payload owned = LeaseOwners.wrap(LeaseOwners.ownerId(OWNER), command);
        String operation = record(command);
        for (Client client : CLIENTS) {
            Payload expected =
                    unchanged.test(client) ? command : asOwner.test(client) ? owned : null;
            assertThat(client.policy.admit(command))
                    .as("command %s (%s) with %s", operation, command, client.rights)
                    .isEqualTo(expected);
        }
    }

    private void query(Payload query, Predicate<Client> allowed) {
        String operation = record(query);
        for (Client client : CLIENTS) {
            assertThat(client.policy.allowsQuery(query))
                    .as("query %s (%s) with %s", operation, query, client.rights)
                    .isEqualTo(allowed.test(client));
        }
    }

    private void topic(String prefix, Predicate<Client> allowed) {
        sampled.add(prefix.substring(0, Math.min(2, prefix.length())));
        for (Client client : CLIENTS) {
            assertThat(client.policy.allowsEvents(prefix))
                    .as("topic '%s' with %s", prefix, client.rights)
                    .isEqualTo(allowed.test(client));
        }
    }

    private String record(Payload request) {
        String operation = (request.byteAt(0) & 0xff) + "/" + (request.byteAt(1) & 0xff);
        sampled.add(operation);
        return operation;
    }

    private static List<Class<?>> records(Class<?> type) {
        return type.isSealed()
                ? Stream.of(type.getPermittedSubclasses())
                        .flatMap(each -> records(each).stream())
                        .toList()
                : List.of(type);
    }

    /** Finds the operations that the machine does not reject as unknown. */
    private static Set<String> operations(Consumer<Payload> machine) {
        Set<String> known = new TreeSet<>();
        for (int structure = 0; structure < 256; structure++) {
            for (int operation = 0; operation < 256; operation++) {
                String failure = probe(machine, structure, operation);
                if (failure.matches(".*unknown structure " + structure + "\\b.*")) {
                    break;
                }
                if (!failure.matches(".*(unknown [a-z ]*(command|query)|no queries).*")) {
                    known.add(structure + "/" + operation);
                }
            }
        }
        assertThat(known).hasSizeGreaterThan(10);
        return known;
    }

    private static String probe(Consumer<Payload> machine, int structure, int operation) {
        try {
            machine.accept(
                    Wire.request(
                            structure,
                            operation,
                            out -> {
                                out.writeUTF("a");
                                out.write(new byte[64]);
                            }));
            return "";
        } catch (IllegalArgumentException e) {
            return e.getMessage();
        }
    }
}
