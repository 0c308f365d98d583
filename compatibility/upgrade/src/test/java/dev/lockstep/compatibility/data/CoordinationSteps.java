package dev.lockstep.compatibility.data;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.CoordinationPolicy;
import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Clock;
import dev.lockstep.raft.spring.LockstepLockProvider;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.HexFormat;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;

/** The steps of a transcript that concern the coordination structures. */
record CoordinationSteps(Coordination coordination, Clock clock) {
    String ask(String verb, String name, String rest) throws InterruptedException {
        Object answer =
                switch (verb) {
                    case "map" ->
                            coordination.map(name).list("").entries().stream()
                                    .map(e -> e.key() + "=" + Deployment.abbreviate(e.text()))
                                    .toList();
                    case "revisions" ->
                            coordination.map(name).list("").entries().stream()
                                    .map(e -> e.createRevision() + "/" + e.modRevision())
                                    .toList();
                    case "put" -> coordination.map(name).put(rest, "further") > 0;
                    case "await-expiry" -> {
                        Await.until(
                                () -> rest + " has not expired",
                                () -> coordination.map(name).get(rest).isEmpty());
                        yield "";
                    }
                    case "locked" -> coordination.lock(name).isLocked();
                    case "new-token-exceeds" ->
                            coordination.lock(name).acquireAsync().join().token()
                                    > Long.parseLong(rest);
                    case "permits" -> coordination.semaphore(name, 3).availablePermits();
                    case "leader" -> coordination.election(name).leader().orElseThrow().candidate();
                    case "add" -> coordination.atomicLong(name).addAndGet(Long.parseLong(rest));
                    case "days-until-tokens" ->
                            coordination
                                    .rateLimiter(name, 5, 1, Duration.ofDays(31))
                                    .attempt(5)
                                    .retryAfter()
                                    .plusHours(12)
                                    .toDays();
                    case "latch" -> coordination.countDownLatch(name).getCount();
                    case "revoked" ->
                            coordination
                                    .inspector()
                                    .lease(Long.parseLong(name))
                                    .join()
                                    .orElseThrow()
                                    .revoked();
                    case "renew-as" -> {
                        var owner = CoordinationPolicy.builder(name).use("").build();
                        yield hex(
                                coordination
                                        .group()
                                        .propose(owner.admit(bytes("010200000001", rest)))
                                        .join());
                    }
                    case "shedlock" -> shedLock(name);
                    // The API offers these two only to the lease's client, which was killed.
                    case "end-lease" ->
                            hex(coordination.group().propose(bytes("010300000001", name)).join());
                    case "grants" -> hex(coordination.group().read(bytes("0204", name)).join());
                    default -> throw new IllegalArgumentException("unknown step " + verb);
                };
        return answer.toString();
    }

    private static Payload bytes(String operation, String lease) {
        HexFormat hex = HexFormat.of();
        return Payload.wrap(hex.parseHex(operation + hex.toHexDigits(Long.parseLong(lease))));
    }

    private static String hex(Payload response) {
        return HexFormat.of().formatHex(response.toByteArray());
    }

    private String shedLock(String name) {
        Instant now = Instant.ofEpochMilli(clock.wallMillis());
        ClockProvider.setClock(java.time.Clock.fixed(now, ZoneOffset.UTC));
        try {
            var lock = new LockConfiguration(now, name, Duration.ofHours(1), Duration.ZERO);
            return new LockstepLockProvider(coordination).lock(lock).isPresent() ? "taken" : "busy";
        } finally {
            ClockProvider.setClock(java.time.Clock.systemUTC());
        }
    }
}
