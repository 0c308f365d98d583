package dev.lockstep.raft.coordination.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.coordination.map.Compare;
import dev.lockstep.raft.coordination.map.Mutation;
import dev.lockstep.raft.coordination.map.Transaction;
import dev.lockstep.raft.coordination.map.Write;
import dev.lockstep.raft.model.Payload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class RequiredRightsTest {
    private static final Payload VALUE = Payload.of("v");
    private static final Right OWN = Right.OWN_LEASES;
    private static final Right USE = Right.names(true, "a");
    private static final Right OBSERVE = Right.names(false, "a");

    private final Set<String> classified = new TreeSet<>();

    @Test
    void everyCommandIsClassified() {
        command(LeaseTable.grant(Duration.ofSeconds(1)), OWN);
        command(LeaseTable.renew(List.of(1L)), OWN);
        command(LeaseTable.revoke(List.of(1L)), OWN);
        command(PermitTable.acquire(1, 1, PermitRequest.lock("a"), 1, true), USE, OWN);
        command(PermitTable.acquire(1, 1, PermitRequest.readLock("a"), 1, true), USE, OWN);
        command(PermitTable.release(1, 1, 1), OWN);
        command(PermitTable.downgrade(1, 1), OWN);
        command(CounterTable.add("a", 1), USE);
        command(CounterTable.set("a", 1), USE);
        command(CounterTable.compareAndSet("a", 1, 2), USE);
        command(BucketTable.request(new RateLimit("a", 1, 1, 1), 1), USE);
        command(BucketFormat.reserve(new RateLimit("a", 1, 1, 1), 1, 1), USE);
        command(BucketFormat.cancel(new RateLimit("a", 1, 1, 1), 1), USE);
        command(LatchTable.trySet("a", 1), USE);
        command(LatchTable.countDown("a"), USE);
        command(LatchTable.observe("a"), USE);
        command(InspectionFormat.revoke(1), Right.REVOCATION);
        command(
                MapFormat.commit(
                        "m",
                        Transaction.when(Compare.exists("c"))
                                .then(Write.delete("t"))
                                .otherwise(new Write.Put("o", VALUE, 7))),
                Right.keys(false, "m", "c"),
                Right.keys(true, "m", "t"),
                Right.keys(true, "m", "o"),
                OWN);
        Mutation expiring = new Write.Put("o", VALUE, 7).withTtl(Duration.ofSeconds(1));
        command(
                MapFormat.commit(
                        "m",
                        Transaction.when(Compare.lockHeld("a", 1))
                                .then(Write.deletePrefix("p"))
                                .otherwise(expiring)),
                OBSERVE,
                Right.keys(true, "m", "p"),
                Right.keys(true, "m", "o"),
                OWN);
        forHostsOnly(LeaseTable.expire(1, List.of()));
        forHostsOnly(MapFormat.expire());
        forHostsOnly(Quota.set(1));
        forHostsOnly(LeaseOwners.wrap(1, LeaseTable.revoke(List.of(1L))));

        assertThat(known(new CoordinationMachine()::validateProposal))
                .contains("3/1")
                .isSubsetOf(classified);
    }

    @Test
    void everyQueryIsClassified() {
        query(PermitTable.status("la"), OBSERVE);
        query(PermitTable.grants(1), OWN);
        query(PermitTable.grants(0));
        query(MapFormat.get("m", "k"), Right.keys(false, "m", "k"));
        query(MapFormat.pageQuery("m", "p", "after", 1), Right.keys(false, "m", "p"));
        query(LatchTable.get("a"), OBSERVE);
        query(CounterTable.get("a"), OBSERVE);
        query(InspectionFormat.locks(InspectionFormat.kindOf("l"), "", 1), Right.INSPECTION);
        query(InspectionFormat.lock(InspectionFormat.kindOf("l"), "a"), Right.INSPECTION);
        query(InspectionFormat.leases(0, 1), Right.INSPECTION);
        query(InspectionFormat.lease(1), Right.INSPECTION);
        query(InspectionFormat.maps("", 1), Right.INSPECTION);

        assertThat(known(new CoordinationMachine()::query)).contains("3/2").isSubsetOf(classified);
    }

    @Test
    void clientMayNameOnlyTheLeaseUnderWhichItActs() {
        PermitRequest name = new PermitRequest("n7", 1, 1, "name");
        command(PermitTable.acquire(7, 1, name, 1, false), OWN);
        forHostsOnly(PermitTable.acquire(8, 1, name, 1, false));
        assertThat(RequiredRights.ofQuery(PermitTable.status("n7"))).isNull();
    }

    @Test
    void topicPrefixMustHoldAWholeName() {
        assertThat(RequiredRights.ofTopics(MapFormat.topic("a/1", "k\n")))
                .isEqualTo(Right.keys(false, "a/1", "k\n"));
        assertThat(RequiredRights.ofTopics(PermitTable.electionTopic("ea"))).isEqualTo(OBSERVE);
        assertThat(RequiredRights.ofTopics(PermitTable.grantTopic(12))).isEqualTo(OWN);
        assertThat(RequiredRights.ofTopics(LatchTable.topic("a"))).isEqualTo(OBSERVE);
        assertThat(RequiredRights.ofTopics(BucketFormat.topic(new RateLimit("a", 1, 1, 1))))
                .isEqualTo(OBSERVE);
        for (String prefix :
                List.of("", "m", "m/", "m/1", "m/3/ab", "m/0/", "m/01/a", "l/", "l/1", "x/1/a")) {
            assertThat(RequiredRights.ofTopics(prefix)).as(prefix).isNull();
        }
    }

    @Test
    void truncatedRequestsAreDenied() {
        byte[] whole = MapFormat.commit("m", Transaction.of(Write.put("k", "v"))).toByteArray();
        for (int length = 0; length < whole.length; length++) {
            Payload part = Payload.wrap(Arrays.copyOf(whole, length));
            assertThat(RequiredRights.ofCommand(part)).isNull();
            assertThat(RequiredRights.ofQuery(part)).isNull();
        }
    }

    private void command(Payload command, Right... expected) {
        assertThat(RequiredRights.ofCommand(command)).containsExactly(expected);
        record(command);
    }

    private void forHostsOnly(Payload command) {
        assertThat(RequiredRights.ofCommand(command)).isNull();
        record(command);
    }

    private void query(Payload query, Right... expected) {
        assertThat(RequiredRights.ofQuery(query)).containsExactly(expected);
        record(query);
    }

    private void record(Payload request) {
        classified.add(request.byteAt(0) + "/" + request.byteAt(1));
    }

    /** Finds the operations that the machine does not reject as unknown. */
    private static Set<String> known(Consumer<Payload> machine) {
        List<String> known = new ArrayList<>();
        for (int structure = 0; structure < 32; structure++) {
            for (int operation = 0; operation < 32; operation++) {
                try {
                    machine.accept(
                            Wire.request(
                                    structure,
                                    operation,
                                    out -> {
                                        out.writeUTF("a");
                                        out.write(new byte[64]);
                                    }));
                } catch (IllegalArgumentException e) {
                    if (e.getMessage()
                            .matches(
                                    ".*(unknown (structure "
                                            + structure
                                            + "\\b|.*command|.*query)|no queries).*")) {
                        continue;
                    }
                }
                known.add(structure + "/" + operation);
            }
        }
        return new TreeSet<>(known);
    }
}
