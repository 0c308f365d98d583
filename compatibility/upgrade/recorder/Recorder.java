package dev.lockstep.compatibility.data;

import dev.lockstep.raft.admin.AdminServer;
import dev.lockstep.raft.config.HostConfig;
import dev.lockstep.raft.coordination.*;
import dev.lockstep.raft.coordination.map.*;
import dev.lockstep.raft.harness.client.Await;
import dev.lockstep.raft.model.*;
import dev.lockstep.raft.node.*;
import dev.lockstep.raft.spi.StateMachine;
import java.io.*;
import java.nio.ByteBuffer;
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import java.util.stream.*;

/**
 * Runs on a release's jars; see the script "record". A writing phase ends with kill -9, and leaves
 * its steps in a file. The phase "answer" performs them on the killed directories.
 */
final class Recorder {
    static final Path ROOT = Path.of("").toAbsolutePath(), HOSTS = ROOT.resolve("hosts"), STEPS = ROOT.resolve("steps");
    static final Duration HOUR = Duration.ofHours(1);
    static final List<String> ACCOUNTS = List.of("bob", "grace", "dave", "erin", "alice");
    static int release;
    static Deployment d;
    static LibraryDeployment lib;
    static final List<String> head = new ArrayList<>(), reads = new ArrayList<>(), writes = new ArrayList<>();

    public static void main(String[] args) {
        try {
            run(args);
        } catch (Throwable e) {
            e.printStackTrace();
            ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
            Runtime.getRuntime().halt(1);
        }
    }

    static void run(String[] args) throws Exception {
        release = Integer.parseInt(args[0]);
        String kind = args[1], phase = args[2];
        String cluster = !kind.equals("bank") ? "recorded" : release < 5 ? "bank" : "bank-2";
        Files.createDirectories(HOSTS);
        d = kind.equals("kv") ? new KvDeployment(HOSTS, cluster) : kind.equals("bank") ? new BankDeployment(HOSTS, cluster) : (lib = new LibraryDeployment(HOSTS, cluster));
        if (phase.equals("answer")) {
            answer(kind, cluster);
        } else {
            switch (kind) {
                case "kv" -> kv();
                case "bank" -> bank();
                case "library" -> library();
                case "quotas-snapshot", "quotas-log" -> quotas(kind.endsWith("snapshot"));
                case "witness" -> witness();
                case "download" -> download();
                case "verdict" -> verdict();
                case "restored" -> restored(phase);
                case "swap" -> swap();
                default -> throw new IllegalArgumentException(kind);
            }
            Files.write(STEPS, Stream.of(head, reads, writes).flatMap(List::stream).toList());
        }
        Files.writeString(ROOT.resolve("done"), phase);
        ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
        new ProcessBuilder("sh", "-c", "kill -9 " + ProcessHandle.current().pid()).start().waitFor();
    }

    static void answer(String kind, String cluster) throws Exception {
        List<String> lines = new ArrayList<>(List.of("cluster " + cluster));
        for (String step : Files.readAllLines(STEPS)) {
            if (step.equals("BACKUP")) {
                backUp();
                continue;
            }
            // A step with an answer has the one that follows from the writes.
            String answer = step.startsWith("#") || step.isEmpty() ? "" : d.perform(step.split(" => ")[0]);
            if (step.contains(" => ") && !step.split(" => ", 2)[1].equals(answer)) {
                throw new AssertionError(step + " but " + answer);
            }
            lines.add(step.split(" => ")[0] + (answer.isEmpty() ? "" : " => " + answer));
        }
        Files.write(ROOT.resolve("transcript"), lines);
    }

    static void backUp() throws Exception {
        RaftHost host = lib.hosts.get("n1");
        Thread.sleep(1500);
        for (RaftGroup group : host.groups()) {
            group.awaitReady().join();
        }
        Path token = Files.writeString(ROOT.resolve("token"), "a-token-for-the-recorder");
        AdminServer admin = AdminServer.builder().listen(d.address("admin")).token(Files.readString(token)).start(host);
        List<String> words = new ArrayList<>(List.of("java", "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"), "dev.lockstep.raft.cli.Main",
                "--endpoints=" + d.address("admin"), "--token-file=" + token, "backup", ROOT.resolve("backup-set").toString(), "--all-groups"));
        if (release % 2 == 1) {
            words.add("--compress");
        }
        if (new ProcessBuilder(words).inheritIO().start().waitFor() != 0) {
            throw new AssertionError("backup failed");
        }
        admin.close();
    }

    static void act(String... steps) throws Exception {
        for (String step : steps) {
            System.out.println(Deployment.abbreviate(step) + " -> " + Deployment.abbreviate(d.perform(step)));
        }
    }

    /** Performs steps that the transcript also starts with. */
    static void both(String... steps) throws Exception {
        act(steps);
        head.addAll(List.of(steps));
    }

    static void add(List<String> list, String... steps) {
        list.addAll(List.of(steps));
    }

    static void kv() throws Exception {
        both("start");
        Thread.sleep(3000); // the leader enables version 2
        for (String p : List.of("snapshot:", "log:")) {
            List<String> commands = new ArrayList<>(List.of("MSET @text hello @number 1 @gone x", "APPEND @text !", "INCRBY @number 41", "DEL @gone",
                    "SET @utf8 grüße", "SETNX @text no", "SET @expiring v PX 200000000000000", "SET @expired v PX 1", "SET @kept v EX 1000", "PERSIST @kept"));
            if (release >= 2) {
                add(commands, "SETRANGE @text 1 ipp", "SETBIT @bits 1 1", "INCRBYFLOAT @number 0.5", "COPY @text @copy", "RENAME @copy @renamed",
                        "GETEX @renamed PXAT 200000000000000", "SET @gone x", "WATCH @text", "MULTI", "APPEND @text s", "UNLINK @gone", "EXEC", "CONFIG SET maxmemory 50000000");
                add(reads, "PEXPIRETIME " + p + "renamed => 200000000000000", "PEXPIRETIME " + p + "expiring");
            }
            for (String command : commands) {
                act(command.replace("@", p));
            }
            Thread.sleep(1500);
            reads.add("MGET @text @number @utf8 @expiring @kept @bits @renamed @gone @expired @copy".replace("@", p));
            add(writes, "PERSIST " + p + "expiring => 1", "PERSIST " + p + "kept => 0");
            if (p.equals("snapshot:")) {
                act("RAFT.SNAPSHOT");
            }
        }
        reads.add(0, "KEYS *");
        if (release >= 2) {
            reads.add("CONFIG GET maxmemory");
        }
        add(writes, "APPEND snapshot:text +", "GET snapshot:text");
        d.stop();
    }

    static String payment(String kind, String id, int from, String to, long cents) {
        return "{\"kind\":\"%s\",\"id\":\"%s\",\"from\":\"%s\",\"to\":\"%s\",\"cents\":%d}".formatted(kind, id, ACCOUNTS.get(from), to, cents);
    }

    static String begin(int from, String payment) {
        return "propose shard-" + (from + 1) + " Step {\"action\":\"BEGIN\",\"payment\":" + payment + "}";
    }

    static List<String> balances() {
        return IntStream.range(0, 5).mapToObj(i -> "read shard-%d GetAccount {\"name\":\"%s\"}".formatted(i + 1, ACCOUNTS.get(i))).toList();
    }

    static List<String> circle(String id, int unit) {
        return IntStream.range(0, 5).mapToObj(i -> begin(i, payment("TRANSFER", id, i, ACCOUNTS.get((i + 1) % 5), (i + 1) * unit))).toList();
    }

    static List<String> awaitPayments() {
        return IntStream.rangeClosed(1, 5).mapToObj(i -> "await-payments shard-" + i).toList();
    }

    static void pay(String id, int unit) throws Exception {
        act(balances().toArray(String[]::new));
        act(circle(id, unit).toArray(String[]::new));
        act(awaitPayments().toArray(String[]::new));
        act(begin(0, payment("PAYOUT", "out-" + id, 0, "supplier", 100)));
        circle(id, unit).forEach(step -> reads.add(step + " => Status \"COMPLETED\""));
    }

    /** The server has no command for a snapshot, so this opens the release's ledgers itself. */
    static void maintain(List<String> nodes, boolean snapshots) throws Exception {
        var constructor = Class.forName("dev.lockstep.examples.bank.Ledger").getDeclaredConstructor(Path.class);
        constructor.setAccessible(true);
        List<RaftHost> hosts = new ArrayList<>();
        List<Closeable> ledgers = new ArrayList<>();
        for (String node : nodes) {
            RaftHost host = HostConfig.loader().map(Map.of("cluster", d.cluster, "node", node, "kept-log-bytes", "0", "storage.segment-bytes", "1MiB",
                    "peers", BankDeployment.NODES.stream().map(n -> n + "=" + d.address(n)).collect(Collectors.joining(",")),
                    "storage.directory", HOSTS.resolve(node + "/raft").toString())).load().hostBuilder().start();
            hosts.add(host);
            for (int i = 0; i < 5; i++) {
                List<NodeId> voters = IntStream.range(i, i + 3).mapToObj(n -> NodeId.of("n" + (n % 5 + 1))).toList();
                if (voters.contains(NodeId.of(node))) {
                    Object ledger = constructor.newInstance(HOSTS.resolve(node + "/shard-" + (i + 1)));
                    ledgers.add((Closeable) ledger);
                    host.open("shard-" + (i + 1), voters, (StateMachine) ledger);
                }
            }
        }
        Set<GroupId> full = new HashSet<>();
        for (RaftHost host : hosts) {
            for (RaftGroup group : host.groups()) {
                group.awaitReady().join();
                if (snapshots && release < 5 && full.add(group.id())) {
                    group.backup().join().close(); // a full snapshot; the others are by reference
                } else if (snapshots && (release < 5 || !full.add(group.id()))) {
                    group.snapshot().join();
                }
            }
        }
        Thread.sleep(1000);
        for (RaftHost host : hosts) {
            host.close();
        }
        for (Closeable ledger : ledgers) {
            ledger.close();
        }
    }

    static void bank() throws Exception {
        maintain(BankDeployment.NODES, false); // for small log segments
        both("start n1 n2 n3 n4 n5");
        for (int i = 0; i < 5; i++) {
            act("propose shard-%d Open {\"account\":\"%s\",\"cents\":1000}".formatted(i + 1, ACCOUNTS.get(i)));
        }
        head.addAll(balances());
        head.add("read shard-1 ListUnfinished {\"kind\":\"PAYOUT\",\"afterKey\":\"\"}");
        reads.add("# A repeated order returns its status.");
        pay("first", 10);
        act("stop");
        maintain(List.of("n1", "n2", "n3", "n4"), true); // n5 will need snapshots
        act("start n1 n2 n3 n4");
        pay("second", 1);
        add(writes, "# The payouts resume. Without n4, two shards need n5.", "accept-payouts", "await-payments shard-1", "paid => [bob/out-first, bob/out-second]", "stop", "start n1 n2 n3 n5");
        writes.addAll(balances());
        writes.addAll(circle("further", 2));
        writes.addAll(awaitPayments());
        writes.addAll(balances());
        Thread.sleep(1000);
    }

    /** Proposes a command in a session that stays open, and returns the step that retries it. */
    static String once(String group, String command) throws Exception {
        SessionId id = lib.group(group).openSession().join().id();
        String step = "retry " + group + " " + id.index() + " " + id.nonce() + " " + command;
        return step + " => " + d.perform(step);
    }

    static void library() throws Exception {
        if (release == 3 || release == 4 || release == 10) {
            Files.createDirectories(HOSTS.resolve("n1/snapshots"));
        }
        boolean hasOrders = release == 6 || release == 7 || release == 10;
        List<String> plain = new ArrayList<>(List.of("aux", "durable"));
        if (release >= 5) plain.add("rows");
        String groups = "coordination " + String.join(" ", plain) + (release >= 3 ? " catalog" : "") + (release >= 4 ? " values" : "") + (hasOrders ? " orders shards" : "");
        // The twins of the durable groups get a snapshot by reference.
        both("groups " + groups + " durable-ref" + (release >= 5 ? " rows-ref" : ""), "set kept-log-bytes 0", "start n1");
        plain.add("durable-ref");
        if (release >= 5) plain.add("rows-ref");
        head.add("BACKUP");
        List<String> customers = List.of("a", "ab", "account-42", "bob", "erin", "grüße");
        for (String name : List.of("in-snapshot", "in-log")) {
            add(reads, "", "# Written " + (name.equals("in-log") ? "after" : "before") + " the snapshots.");
            coordination(name);
            for (String group : plain) {
                act("propose " + group + " before-" + name);
                reads.add(once(group, name));
            }
            if (release >= 3) {
                act("propose catalog " + Catalog.CODECS.commands().encode(new Catalog.Put(name, CatalogSample.sample())).asString());
                for (String tag : name.equals("in-log") ? List.of("long") : List.of("b", "a")) {
                    act("propose catalog " + Catalog.CODECS.commands().encode(new Catalog.AddTag(tag)).asString());
                }
                reads.add("read catalog \"" + name + "\"");
                String stored = Catalog.CODECS.results().decode(lib.group("catalog").read(Payload.of("\"" + name + "\"")).join());
                if (!stored.equals(CatalogSample.sample().toString())) throw new AssertionError(stored);
            }
            if (release >= 4) {
                act("propose values " + Values.CODECS.commands().encode(new Values.Put(name, Optional.of(ValuesSample.sample()))).asString());
                reads.add("read values \"" + name + "\" => \"Stored[item=Optional[" + ValuesSample.sample() + "], linked=[z, a, m]]\"");
            }
            if (hasOrders) {
                act("propose orders bob");
                for (String customer : name.equals("in-log") ? customers.subList(0, 3) : customers) act("propose-shard " + customer);
            }
            if (name.equals("in-snapshot")) {
                for (String rows : release >= 5 ? List.of("rows", "rows-ref") : List.<String>of()) {
                    lib.group(rows).snapshot().join(); // the next command deletes a row of a file
                    act("propose " + rows + " deleting");
                }
                for (RaftGroup group : lib.hosts.get("n1").groups()) {
                    if (group.id().name().matches("durable|rows")) group.backup().join().close();
                    else group.snapshot().join();
                }
            }
        }
        add(reads, "", "# The whole states.");
        writes.addAll(0, List.of("", "# Further writes."));
        List<String> later = new ArrayList<>();
        for (String group : plain) {
            reads.add("read " + group);
            writes.add("propose " + group + " further");
            later.add("read " + group);
        }
        if (release >= 3) {
            reads.add("read catalog \"\"");
            writes.add("propose catalog " + Catalog.CODECS.commands().encode(new Catalog.AddTag("further")).asString());
            later.add("read catalog \"\"");
        }
        if (release >= 4) writes.add("propose values " + Values.CODECS.commands().encode(new Values.Put("further", Optional.empty())).asString());
        if (hasOrders) {
            reads.add("read orders bob => 800 orders, 800 intact, 800 of all customers");
            customers.forEach(customer -> add(reads, "shard-of " + customer, "read-shard " + customer));
            add(writes, "propose orders bob", "propose-shard bob");
            add(later, "read orders bob", "read-shard bob");
        }
        add(writes, "", "# They survive a restart, after which the TTLs have ended.", "stop", "advance-clock PT2H", "start n1");
        writes.addAll(later);
        for (String name : List.of("in-snapshot", "in-log")) {
            if (release >= 3) writes.add("await-expiry " + name + " expiring");
            writes.add("map " + name);
            if (release >= 7) writes.add("shedlock " + name + " => taken");
        }
    }

    static ByteBuffer raw(Coordination c, Payload command) {
        return ByteBuffer.wrap(c.group().propose(command).join().toByteArray()).position(1).slice();
    }

    static Payload bytes(String format, Object... fields) {
        return Payload.wrap(HexFormat.of().parseHex(String.format(format, fields)));
    }

    static String utf(String text) {
        return String.format("%04x%s", text.length(), HexFormat.of().formatHex(text.getBytes()));
    }

    static Payload acquire(int operation, long lease, long sequence, String queue, int capacity, int count, String label) {
        return bytes("02%02x%016x%016x%s%08x%08x%s%016x01", operation, lease, sequence, utf(queue), capacity, count, utf(label), 1);
    }

    static void coordination(String name) throws Exception {
        lib.group("coordination");
        Coordination c = lib.coordinations.get("n1");
        Lease lease = c.lease(HOUR);
        long token = c.lock(name).acquireAsync().join().token();
        c.semaphore(name, 3).acquireAsync(2).join();
        raw(c, acquire(1, lease.id(), 1, "e" + name, 1, 1, "holder"));
        c.election(name).campaign("waiter");
        Thread.sleep(300);
        c.atomicLong(name).set(40);
        c.atomicLong(name).addAndGet(2);
        c.rateLimiter(name, 5, 1, Duration.ofDays(31)).tryAcquire(3);
        DistributedMap map = c.map(name);
        map.put("temporary", "value");
        map.commit(Transaction.when(Compare.value("temporary", "value"), Compare.absent("kept")).then(Write.put("kept", "first"), Write.delete("temporary")));
        map.put("kept", "second");
        map.put("leased", "value", lease);
        add(reads, "map " + name, "revisions " + name, "locked " + name + " => true", "permits " + name + " => 1", "leader " + name + " => holder", "grants " + lease.id(),
                "add " + name + " 0 => 42", "days-until-tokens " + name + " => 93");
        add(writes, "end-lease " + lease.id(), "leader " + name + " => waiter", "put " + name + " added", "new-token-exceeds new-" + name + " " + token + " => true");
        if (release >= 3) {
            Thread.sleep(2000); // the feature levels settle
            raw(c, acquire(5, lease.id(), 2, "r" + name, Integer.MAX_VALUE, 1, "reader"));
            c.readWriteLock(name).writeLock().acquireAsync();
            c.countDownLatch(name).trySetCount(3);
            c.countDownLatch(name).countDown();
            map.put("expiring", "value", HOUR);
            map.put("expired", "value", Duration.ofMillis(1));
            act("await-expiry " + name + " expired");
            map.put("prefix/a", "value");
            map.deletePrefix("prefix/");
            map.commit(Transaction.when(Compare.lockHeld(name, token)).then(Write.put("guarded", "value")));
            long revoked = raw(c, bytes("0101%016x", HOUR.toMillis())).getLong();
            c.inspector().revokeLease(revoked).join();
            long owned = raw(c, CoordinationPolicy.builder(name).use("").build().admit(bytes("0101%016x", HOUR.toMillis()))).getLong();
            long period = Duration.ofDays(31).toMillis();
            String limit = utf("reserved-" + name) + String.format("%08x%08x%016x", 5, 1, period);
            raw(c, bytes("0502%s%08x%016x", limit, 5, 5 * period));
            raw(c, bytes("0502%s%08x%016x", limit, 2, 5 * period));
            raw(c, bytes("0503%s%016x", limit, raw(c, bytes("0502%s%08x%016x", limit, 1, 5 * period)).getLong(20)));
            add(reads, "latch " + name + " => 2", "revoked " + revoked + " => true", "days-until-tokens reserved-" + name + " => 217");
            reads.add("renew-as " + name + " " + owned + " => 0000000000");
            reads.add("renew-as other " + owned);
        }
        if (release >= 4) {
            c.countDownLatch("deleted-" + name).trySetCount(3);
            c.inspector().deleteLatch("deleted-" + name).join();
            reads.add("latch deleted-" + name + " => 0");
        }
        if (release >= 7) {
            act("shedlock " + name);
            reads.add("shedlock " + name + " => busy");
            if (name.equals("in-log")) reads.add("map shedlock");
        }
    }

    static void quotas(boolean snapshot) throws Exception {
        both("groups coordination aux", "set memory-bytes 16MiB", "set kept-log-bytes 0", "start n1");
        String large = "x".repeat(64 << 10);
        reads.add(once("aux", "first"));
        List<RaftSession> sessions = new ArrayList<>();
        for (int i = 0; i < 52; i++) { // just over three quarters of 4 MiB
            sessions.add(lib.group("aux").openSession().join());
            lib.group("aux").proposeOnce(new SessionCommand(sessions.get(i).id(), 1, 1, Payload.of(large))).join();
        }
        Thread.sleep(3000);
        sessions.subList(20, 52).forEach(RaftSession::close);
        lib.group("coordination");
        for (int key = 0; key < 52; key++) lib.coordinations.get("n1").map("filler").put("k" + key, large);
        Thread.sleep(5000);
        if (snapshot) for (RaftGroup group : lib.hosts.get("n1").groups()) group.snapshot().join();
        act("propose aux last", "put small last");
        add(reads, "read aux", "map filler", "map small");
        add(writes, "propose aux further", "put small added", "map small");
    }

    static void witness() throws Exception {
        both("peers n1 n2 w", "groups aux durable", "set witnesses w", "set kept-log-bytes 0");
        act("start w", "set zone east", "start n1", "set zone west", "start n2", "propose aux first", "propose durable first");
        for (RaftGroup group : lib.hosts.get("n1").groups()) group.snapshot().join();
        Thread.sleep(2000);
        lib.hosts.get("n2").close();
        Thread.sleep(5000);
        reads.add(once("aux", "without-n2"));
        reads.add(once("durable", "without-n2"));
        add(head, "# Without n2, n1 needs the witness, and must remember the zone of n2.", "start n1 w", "zone n2 => west");
        add(reads, "read aux", "read durable", "members aux");
        add(writes, "propose aux further", "start n2", "on n2", "read aux", "read durable");
    }

    static void download() throws Exception {
        both("peers n1 n2 n3", "groups rows", "set kept-log-bytes 0", "set snapshot-chunk-bytes 250KiB", "start n1 n2 n3");
        act("propose rows first", "on n3", "read rows", "on n1");
        if (!lib.group("rows").awaitLeader().join().equals(NodeId.of("n1"))) {
            lib.hosts.get(lib.group("rows").awaitLeader().join().toString()).group("rows").transferLeadership(NodeId.of("n1")).join();
        }
        lib.hosts.get("n3").close();
        ((Closeable) stores.get(HOSTS.resolve("n3/stores/rows"))).close();
        act("propose rows large", "on n2", "read rows", "on n1");
        Thread.sleep(3000);
        for (String node : List.of("n1", "n2")) lib.hosts.get(node).group("rows").snapshot().join();
        reads.add(once("rows", "in-log"));
        act("set storage.snapshot-bytes-per-second 2MiB", "start n3");
        Path record = HOSTS.resolve("n3/stores/rows/checkpoints/download/record");
        Await.until(() -> "no progress", () -> durableBytes(record) > 2 << 20);
        add(reads, "read rows", "on n2", "read rows", "on n3", "read rows");
        add(writes, "propose rows further", "read rows");
    }

    static long durableBytes(Path record) {
        try {
            return ByteBuffer.wrap(Files.readAllBytes(record)).getLong(28);
        } catch (IOException | RuntimeException e) {
            return 0;
        }
    }

    static final Map<Path, StateMachine> stores = new HashMap<>();
    static boolean wrongHash;

    static final class LibraryDeployment extends dev.lockstep.compatibility.data.LibraryDeployment {
        LibraryDeployment(Path directory, String cluster) {
            super(directory, cluster);
        }

        @Override
        StateMachine machine(String group, Path store) {
            StateMachine machine = !wrongHash ? super.machine(group, store) : new Journal() {
                @Override
                public OptionalLong stateHash() {
                    return OptionalLong.of(7);
                }
            };
            stores.put(store, machine);
            return machine;
        }
    }

    static void verdict() throws Exception {
        both("peers n1 n2", "groups aux");
        act("start n1 n2", "propose aux first");
        reads.add(once("aux", "second"));
        lib.hosts.get("n2").close();
        wrongHash = true;
        act("start n2");
        Await.until(() -> "no verdict", () -> Stream.of(HOSTS.resolve("n2/raft").toFile().list()).anyMatch(name -> name.startsWith("differs-")));
        add(head, "# A release with a wrong hash ran on n2, which serves again once a comparison agrees.", "start n1 n2");
        add(reads, "read aux", "on n2", "read aux");
        add(writes, "propose aux further", "read aux");
    }

    static void restored(String phase) throws Exception {
        if (phase.equals("first")) {
            act("groups aux-started aux-unstarted aux-kept", "start n1", "propose aux-kept first");
            for (String group : List.of("aux-started", "aux-unstarted")) {
                act("propose " + group + " first");
                try (Backup backup = lib.group(group).backup().join()) {
                    backup.saveTo(ROOT.resolve(group + ".backup"), false);
                }
                act("propose " + group + " after-the-backup");
            }
            return;
        }
        act("groups aux-started aux-kept", "start n1", "propose aux-started restored");
        add(head, "groups aux-started aux-unstarted aux-kept", "start n1");
        add(reads, "read aux-started => first;restored;", "read aux-unstarted => first;", "read aux-kept => first;");
        add(writes, "propose aux-started further", "propose aux-unstarted further", "read aux-started", "read aux-unstarted");
    }

    static void swap() throws Exception {
        both("peers n1 n2 n3", "groups aux", "set founders n1,n2");
        act("set proposal-timeout 6s", "start n1 n2");
        reads.add(once("aux", "first"));
        // The newcomer never finishes its replay, so it gets no vote.
        RaftHost third = HostConfig.loader().map(Map.of("cluster", d.cluster, "node", "n3", "founders", "n1,n2", "storage.segment-bytes", "1MiB",
                "peers", Stream.of("n1", "n2", "n3").map(n -> n + "=" + d.address(n)).collect(Collectors.joining(",")),
                "storage.directory", HOSTS.resolve("n3/raft").toString())).load().hostBuilder().clock(lib).start();
        third.open("aux", new Journal() {
            @Override
            public Payload apply(dev.lockstep.raft.spi.Command command) {
                while (true) java.util.concurrent.locks.LockSupport.park();
            }
        });
        System.out.println(lib.group("aux").changeMembers(MembershipChange.builder().addVoter("n3").remove("n2").build()).handle((done, failure) -> done + " " + failure).join());
        act("members aux");
        add(head, "# The swap of n2 for n3 was waiting for n3.", "start n1 n2");
        add(reads, "read aux", "members aux => voters [n1, n2], learners [n3]");
        add(writes, "start n3", "set-voters aux n1 n3", "on n3", "propose aux further", "read aux");
    }
}
