package dev.lockstep.compatibility.data;

import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.SnapshotSource;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Writes the recordings of 0.11, and then asks that release for the answers of their transcripts.
 */
final class Recorder {
    static final List<String> steps = new ArrayList<>();
    static final LibraryDeployment d =
            new LibraryDeployment(Path.of("hosts").toAbsolutePath(), "recorded");
    static volatile boolean hangs;

    public static void main(String[] args) {
        try {
            if (!RaftHost.libraryVersion().equals("0.11.0")) {
                throw new AssertionError(RaftHost.libraryVersion());
            }
            if (args[1].equals("answer")) {
                answer();
            } else {
                switch (args[0]) {
                    case "json" -> json();
                    case "replay" -> replay();
                    case "move" -> move();
                    case "scheduled" -> scheduled();
                    default -> throw new IllegalArgumentException(args[0]);
                }
                Files.write(Path.of("steps"), steps);
            }
            Files.writeString(Path.of("done"), "");
            new ProcessBuilder("sh", "-c", "kill -9 " + ProcessHandle.current().pid())
                    .start()
                    .waitFor();
        } catch (Throwable e) {
            e.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
    }

    static void answer() throws Exception {
        List<String> lines = new ArrayList<>(List.of("cluster recorded"));
        for (String line : Files.readAllLines(Path.of("steps"))) {
            if (line.equals("BACKUP")) {
                Path export = Files.createDirectory(Path.of("export").toAbsolutePath());
                for (String group : List.of("tasks", "totals")) {
                    d.group(group).backup().join().saveTo(export.resolve(group + ".backup"), false);
                }
                continue;
            }
            // A step with an answer has the one that follows from the writes.
            String[] step = line.split(" => ", 2);
            String answer =
                    line.startsWith("#") || line.isEmpty()
                            ? ""
                            : d.perform(step[0].replace("hosts: ", ""));
            if (step.length > 1 && !step[1].equals(answer)) {
                throw new AssertionError(line + " but " + answer);
            }
            lines.add(step[0] + (answer.isEmpty() ? "" : " => " + answer));
        }
        Files.write(Path.of("transcript"), lines);
    }

    static void act(String... all) throws Exception {
        for (String step : all) {
            System.out.println(step + " -> " + d.perform(step));
        }
    }

    static void later(String... all) {
        steps.addAll(List.of(all));
    }

    static void both(String... all) throws Exception {
        act(all);
        later(all);
    }

    /** Proposes a command in a session that stays open, and returns the arguments of its retry. */
    static String once(String group, String command) throws Exception {
        SessionId id = d.group(group).openSession().join().id();
        String retry = "retry %s %d %d %s".formatted(group, id.index(), id.nonce(), command);
        return retry + " => " + d.perform(retry);
    }

    static void snapshot(String... groups) throws Exception {
        for (String group : groups) {
            d.group(group).snapshot().join();
        }
    }

    static void json() throws Exception {
        both("groups tasks totals", "set kept-log-bytes 0", "start n1");
        later("BACKUP");
        for (String place : List.of("snapshot", "log")) {
            later(
                    "",
                    place.equals("log")
                            ? "# Written after the snapshots."
                            : "# Written before the snapshots.");
            List<String> retries = new ArrayList<>();
            retries.add(once("totals", "{\"Add\":{\"name\":\"zero-" + place + "\"}}"));
            retries.add(
                    once("totals", "{\"Add\":{\"name\":\"some-" + place + "\",\"amount\":45}}"));
            for (Tasks.Change change : Samples.changes(place)) {
                retries.add(once("tasks", Tasks.CODECS.commands().encode(change).asString()));
            }
            for (String retry : retries) {
                later(retry, "decode-" + retry.split(" => ")[0]);
            }
            for (String name : List.of("defaults-" + place, "others-" + place)) {
                String read = "decode-read tasks \"" + name + "\"";
                if (!d.perform(read).contains(Samples.task(name).toString())) {
                    throw new AssertionError(d.perform(read));
                }
                later(read);
            }
            later(
                    "decode-read totals \"zero-" + place + "\"",
                    "decode-read totals \"some-" + place + "\"");
            if (place.equals("snapshot")) {
                snapshot("tasks", "totals");
            }
        }
        Thread.sleep(3000); // the routine hash
        later(
                "",
                "# Further writes survive a restart.",
                "propose totals {\"Add\":{\"name\":\"zero-snapshot\",\"amount\":12}}",
                "propose tasks "
                        + Tasks.CODECS
                                .commands()
                                .encode(Samples.put("defaults-further"))
                                .asString(),
                "stop",
                "start n1",
                "decode-read totals \"zero-snapshot\"",
                "decode-read tasks \"defaults-further\"");
    }

    static void replay() throws Exception {
        both("groups aux aux-faulty aux-held totals totals-faulty", "set compare-state-every 1");
        act("start n1");
        for (String name : List.of("first", "second")) {
            for (String group : List.of("aux", "aux-faulty", "aux-held")) {
                act("propose " + group + " " + name);
            }
            for (String group : List.of("totals", "totals-faulty")) {
                act("propose " + group + " {\"Add\":{\"name\":\"" + name + "\",\"amount\":20}}");
            }
            if (name.equals("first")) {
                snapshot("aux", "aux-faulty", "aux-held", "totals", "totals-faulty");
            }
        }
        Thread.sleep(4000);
        act(
                "stop",
                "faulty aux-held",
                "start n1",
                "standing aux-held",
                "standing aux",
                "standing totals");
        d.hosts.get("n1").group("aux-held").snapshot().join();
        Thread.sleep(4000);
        later(
                "# The only replica can differ from nothing but the hash that 0.11 recorded.",
                "# The replay of aux-held had already failed that check, and a snapshot has kept the wrong state.",
                "faulty aux-faulty totals-faulty",
                "start n1",
                "standing aux => ready",
                "standing totals => ready",
                "standing aux-faulty => differs",
                "standing totals-faulty => differs",
                "standing aux-held => differs",
                "",
                "# A rollback of the faulty release clears the others.",
                "stop",
                "faulty none",
                "start n1");
        for (String group : List.of("aux", "aux-faulty")) {
            later(
                    "read " + group + " => first;second;",
                    "propose " + group + " further => 13 further");
        }
        for (String group : List.of("totals", "totals-faulty")) {
            later(
                    "decode-read " + group + " \"first\"",
                    "decode-read " + group + " \"second\"",
                    "propose " + group + " {\"Add\":{\"name\":\"first\",\"amount\":1}}");
        }
        later(
                "standing aux-held => differs", "",
                "# An operator accepts the state.",
                "stop",
                "set compare-state-on-open false",
                "start n1",
                "read aux-held => first;second;!");
    }

    static void move() throws Exception {
        List<String> keys = List.of("a", "ab", "account-42");
        both("peers n1 n2", "groups shards", "set kept-log-bytes 0");
        act(
                "set snapshot-chunk-bytes 4KiB",
                "start n1",
                "set storage.snapshot-bytes-per-second 1KiB",
                "start n2");
        for (String key : keys) {
            act("propose-shard " + key);
        }
        for (RaftGroup group : d.hosts.get("n1").groups()) {
            group.snapshot().join();
        }
        d.shards.get("n1").setHosts(List.of("n2")).join();
        Await.until(
                () -> "no copy",
                () ->
                        d.shards.get("n1").copies().stream()
                                .anyMatch(copy -> copy.transferredBytes() > 0));
        act("propose-shard a");
        System.out.println(d.shards.get("n1").status());
        later(
                "# All shards were to move from n1 to n2, which was downloading the first one's snapshot.",
                "start n1");
        later("members orders-0-of-3 => voters [n1], learners [n2]");
        later(
                "",
                "# The moves finish without a further request.",
                "start n2",
                "on n2",
                "await-moves n1 => 0 wanted on [n2], 1 wanted on [n2], 2 wanted on [n2]");
        for (int shard = 0; shard < 3; shard++) {
            later("members orders-" + shard + "-of-3 => voters [n2], learners []");
        }
        for (String key : keys) {
            int orders = key.equals("a") ? 800 : 400;
            later(
                    "shard-of " + key,
                    "read-shard %s => %d orders, %2$d intact, %2$d of all customers"
                            .formatted(key, orders),
                    "propose-shard " + key + " => " + (orders + 400));
        }
    }

    static void awaitSet(String suffix) throws Exception {
        Await.until(
                () -> "no set " + suffix,
                () -> {
                    try (Stream<Path> files = Files.walk(Path.of("hosts/n1/backups"))) {
                        return files.anyMatch(file -> file.toString().matches(".*/0+" + suffix));
                    } catch (java.io.IOException | java.io.UncheckedIOException e) {
                        return false;
                    }
                });
    }

    static void scheduled() throws Exception {
        act(
                "advance-clock -PT10H",
                "peers n1 n2",
                "schedule PT1H 5",
                "set proposal-timeout 3s",
                "start n2 n1");
        RaftHost n1 = d.hosts.get("n1");
        List<NodeId> alone = List.of(NodeId.of("n1"));
        d.hosts.get("n2").open("aux-n2", List.of(NodeId.of("n2")), new Journal());
        n1.open("aux", alone, new Journal());
        class Hanging extends Journal {
            @Override
            public SnapshotSource snapshot() {
                SnapshotSource source = super.snapshot();
                return out -> {
                    while (hangs) {
                        LockSupport.park();
                    }
                    source.writeTo(out);
                };
            }
        }
        n1.open("aux-last", alone, new Hanging());
        awaitSet("1-.*Z");
        act("on n2", "propose aux-n2 other", "on n1");
        for (int set = 2; set <= 3; set++) {
            act(
                    "propose aux in-set-" + set,
                    "propose aux-last in-set-" + set,
                    "advance-clock PT2H");
            awaitSet(set + "-.*Z");
        }
        n1.group("aux-last").close();
        Thread.sleep(1000);
        act("advance-clock PT2H");
        awaitSet("4-.*Z.incomplete");
        hangs = true;
        n1.open("aux-last", alone, new Hanging());
        awaitSet("5-.*Z.unfinished/.*backup");
        Thread.sleep(1000);
        later(
                "groups aux aux-last aux-n2",
                "hosts: peers n1 n2",
                "hosts: groups aux-n2",
                "hosts: start n2",
                "# Set 4 lacks a group that was closed, and the process was killed in set 5. All are less than a day old.",
                "hosts: groups aux aux-last",
                "hosts: schedule P1D 2",
                "start n1",
                "read aux => in-set-2;in-set-3;",
                "read aux-last => in-set-2;in-set-3;",
                "hosts: on n2",
                "read aux-n2 => other;",
                "on n1",
                "propose aux further => 18 further",
                "",
                "# The host verifies set 3, deletes the set that it no longer keeps, and takes the next one when it is due.",
                "hosts: await-sets 2 3 4.incomplete 5.unfinished => last good 3 of [aux, aux-last], failure null",
                "hosts: advance-clock P1D",
                "hosts: await-sets 3 6 => last good 6 of [aux, aux-last], failure null");
    }
}
