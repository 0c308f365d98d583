package dev.lockstep.raft.harness.rocksdb;

import dev.lockstep.raft.harness.history.Request;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.rocksdb.ReadView;
import dev.lockstep.raft.rocksdb.RocksStateMachine;
import dev.lockstep.raft.rocksdb.Row;
import dev.lockstep.raft.rocksdb.Table;
import dev.lockstep.raft.rocksdb.Transaction;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;

/** Keeps the objects of the standard workloads in RocksDB. Commands and queries are JSON. */
final class WorkloadMachine extends RocksStateMachine<Payload, Payload, Payload> {
    static final int PADDING_BYTES = 1 << 20;

    private static final Table<String, String> VALUES =
            Table.of("values", Table.STRING, Table.STRING);

    WorkloadMachine(Path directory) {
        super(RAW, directory);
    }

    @Override
    protected Payload apply(Payload command, Transaction transaction) {
        Request request = JsonLines.GSON.fromJson(command.asString(), Request.class);
        if (request.equals(Control.PAD.request())) {
            byte[] padding = new byte[PADDING_BYTES];
            new SplittableRandom(transaction.entry().position().index()).nextBytes(padding);
            transaction.put(Payload.of("padding"), Payload.wrap(padding));
            return Payload.of(padding.length);
        }
        return Payload.of(write(request, transaction));
    }

    private static String write(Request request, Transaction transaction) {
        String key = request.key();
        String argument = request.arguments().get(0);
        switch (request.function()) {
            case "write" -> transaction.put(VALUES, key, argument);
            case "add" -> transaction.put(set(key), Long.parseLong(argument), argument);
            case "cas" -> {
                boolean swaps = value(request, transaction).equals(argument);
                if (swaps) {
                    transaction.put(VALUES, key, request.arguments().get(1));
                }
                return Boolean.toString(swaps);
            }
            case "increment" -> {
                long total = Long.parseLong(value(request, transaction)) + Long.parseLong(argument);
                transaction.put(VALUES, key, Long.toString(total));
                return Long.toString(total);
            }
            case "append" -> {
                String text = value(request, transaction) + argument;
                transaction.put(VALUES, key, text);
                return Integer.toString(text.length());
            }
            default -> throw new IllegalArgumentException("unknown request: " + request);
        }
        return "OK";
    }

    @Override
    protected Payload read(Payload query, ReadView view) {
        Request request = JsonLines.GSON.fromJson(query.asString(), Request.class);
        return request.isRead() ? Payload.of(value(request, view)) : Payload.of(digest(view));
    }

    /** Sends about half of the queries through read views on other threads. */
    @Override
    protected boolean isConcurrent(Payload query) {
        return query.hashCode() % 2 == 0;
    }

    private static String value(Request request, ReadView view) {
        return switch (request.workload()) {
            case "set" -> String.join(" ", view.scan(set(request.key())).map(Row::value).toList());
            case "counter" -> view.getOrDefault(VALUES, request.key(), "0");
            default -> view.getOrDefault(VALUES, request.key(), "");
        };
    }

    private static Table<Long, String> set(String key) {
        return Table.of(key, Table.LONG, Table.STRING);
    }

    /** Reads the rows, because the running hash would not notice one that a transfer lost. */
    private static long digest(ReadView view) {
        CRC32C checksum = new CRC32C();
        view.scan(Table.RAW)
                .forEach(
                        row -> {
                            row.key().addTo(checksum);
                            row.value().addTo(checksum);
                        });
        return checksum.getValue();
    }
}
