package dev.lockstep.compatibility;

import dev.lockstep.raft.client.RaftClient;
import dev.lockstep.raft.coordination.DistributedCountDownLatch;
import dev.lockstep.raft.coordination.DistributedMap;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.SessionCommand;
import dev.lockstep.raft.model.SessionId;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.TypedClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;

/**
 * Adds to each name a deleted latch, an item of {@link Values} and an entry of each {@link Ledger}.
 * It may use only the API of release 0.4.
 */
final class LedgerClient extends CatalogClient {
    /** Makes a ledger's snapshot span several frames of its file, and chunks of a transfer. */
    private static final int ENTRY_BYTES = 40_000;

    private final TypedClient<Values.Change, Values.Find, Values.Found> values;
    private final List<GroupClient> ledgers;
    private final DistributedMap sessions = coordination.map("sessions");

    private LedgerClient(RaftClient client) {
        super(client);
        values = client.group(Values.GROUP).typed(Values.CODECS);
        ledgers = Ledger.GROUPS.stream().<GroupClient>map(client::group).toList();
    }

    public static void main(String[] arguments) throws IOException {
        serve(arguments, LedgerClient::new);
    }

    @Override
    String answer(String request, String name) {
        return request.equals("hash")
                ? values.read(new Values.Find("")).join().text()
                : super.answer(request, name);
    }

    @Override
    String create(String name) {
        deletedLatch(name).trySetCount(2);
        deletedLatch(name).delete();
        openSession(values.group(), name);
        ledgers.forEach(ledger -> openSession(ledger, name));
        return super.create(name);
    }

    /** The first call runs each session command, and later calls get the stored results. */
    @Override
    String describe(String name) {
        var put = new Values.Put(name, Values.sample());
        for (Values.Found found :
                List.of(
                        values.proposeOnce(session(values.group(), name), 1, 1, put).join(),
                        values.read(new Values.Find(name)).join())) {
            if (!found.equals(Values.expected())) {
                throw new AssertionError("stored " + Values.expected() + "\nbut read " + found);
            }
        }

        byte[] entry = new byte[ENTRY_BYTES];
        new Random(name.hashCode()).nextBytes(entry);
        List<String> positions = new ArrayList<>();
        for (GroupClient ledger : ledgers) {
            var append = new SessionCommand(session(ledger, name), 1, 1, Payload.wrap(entry));
            String position = ledger.proposeOnce(append).join().asString();
            String found = ledger.read(append.command()).join().asString();
            if (!found.equals("[" + position + "]")) {
                throw new AssertionError(
                        ledger.id()
                                + " stored "
                                + name
                                + " at "
                                + position
                                + ", but has it at "
                                + found);
            }
            positions.add(position);
        }
        return String.format(
                "%s deletedLatch=%d positions=%s %s",
                super.describe(name),
                deletedLatch(name).getCount(),
                positions,
                UUID.nameUUIDFromBytes(Values.CODECS.commands().encode(put).toByteArray()));
    }

    private DistributedCountDownLatch deletedLatch(String name) {
        return coordination.countDownLatch("deleted-" + name);
    }

    private void openSession(GroupClient group, String name) {
        SessionId id = group.openSession().join().id();
        sessions.put(group.id() + "/" + name, id.index() + " " + id.nonce());
    }

    private SessionId session(GroupClient group, String name) {
        String[] id = sessions.get(group.id() + "/" + name).orElseThrow().text().split(" ", -1);
        return new SessionId(Long.parseLong(id[0]), Long.parseLong(id[1]));
    }
}
