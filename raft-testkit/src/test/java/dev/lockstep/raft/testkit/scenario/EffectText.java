package dev.lockstep.raft.testkit.scenario;

import dev.lockstep.raft.core.event.Effect;
import dev.lockstep.raft.core.event.Ticket;
import dev.lockstep.raft.message.AppendEntries;
import dev.lockstep.raft.message.ForwardProposal;
import dev.lockstep.raft.message.FoundingState;
import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.message.Standing;
import dev.lockstep.raft.model.Entry;
import dev.lockstep.raft.model.EntryKind;
import dev.lockstep.raft.model.HardState;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipFormat;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.ReplicaId;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats effects and messages for scenario files, briefly and without random values. */
final class EffectText {
    private static final List<String> STREAM_FIELDS = List.of("stream", "position", "after");

    private static final List<String> USUAL_VALUES =
            List.of(EntryKind.COMMAND.name(), Standing.CLEARED.name());

    private EffectText() {}

    static String of(Effect.Persist persist) {
        List<String> parts = new ArrayList<>();
        HardState hardState = persist.hardState();
        if (persist.founding() != null) {
            parts.add("founding");
        }
        if (hardState != null) {
            parts.add("term=" + hardState.term() + " vote=" + node(hardState.vote()));
            if (hardState.longestPromiseNanos() > 0) {
                parts.add("promise=" + hardState.longestPromiseNanos());
            }
        }
        if (persist.truncateFrom() != 0) {
            parts.add("truncate=" + persist.truncateFrom());
        }
        if (persist.base() != null) {
            parts.add("base=" + persist.base());
        }
        if (!persist.entries().isEmpty()) {
            parts.add("entries=" + entries(persist.entries()));
        }
        return "persist " + String.join(" ", parts);
    }

    static String of(Effect.Send send) {
        return "send "
                + node(send.to())
                + " "
                + of(send.message())
                + (send.afterPersist() ? " after-persist" : "");
    }

    /** Formats a message, for example {@code VoteReply(term=4, granted=true)}. */
    static String of(Message message) {
        if (message instanceof FoundingState) {
            return "FoundingState";
        }
        List<String> parts = new ArrayList<>();
        for (RecordComponent component : message.getClass().getRecordComponents()) {
            String value = value(message, component);
            boolean unusedStreamField =
                    message instanceof ForwardProposal
                            && STREAM_FIELDS.contains(component.getName())
                            && value.equals("0");
            boolean isUnused =
                    unusedStreamField
                            || (component.getName().equals("openedIndex") && value.equals("0"));
            if (!isUnused && !USUAL_VALUES.contains(value)) {
                parts.add(component.getName() + "=" + value);
            }
        }
        return message.getClass().getSimpleName() + "(" + String.join(", ", parts) + ")";
    }

    static String node(@Nullable ReplicaId replica) {
        return replica == null ? "none" : replica.node().value();
    }

    /** Formats a membership, for example {@code voters=1,2 outgoing=1,2,3}. */
    static String of(Membership membership) {
        StringBuilder text = new StringBuilder("voters=").append(nodes(membership.voters()));
        append(text, " outgoing=", membership.outgoing());
        append(text, " learners=", membership.learners());
        append(text, " joining=", membership.joining());
        append(
                text,
                " witnesses=",
                membership.replicas().stream().filter(ReplicaId::isWitness).toList());
        return text.toString();
    }

    private static void append(StringBuilder text, String what, List<ReplicaId> replicas) {
        if (!replicas.isEmpty()) {
            text.append(what).append(nodes(replicas));
        }
    }

    private static String nodes(List<ReplicaId> replicas) {
        return replicas.stream().map(EffectText::node).collect(Collectors.joining(","));
    }

    static String of(Ticket ticket) {
        ReplicaId origin = ticket.origin();
        return "#" + ticket.id() + (origin == null ? "" : " of " + node(origin));
    }

    /** Formats entries, for example {@code [1:2 'x', 2:3 NO_OP]}. */
    static String entries(List<Entry> entries) {
        return entries.stream().map(EffectText::entry).collect(Collectors.joining(", ", "[", "]"));
    }

    /** Omits a command's text if it equals its position. */
    private static String entry(Entry entry) {
        String position = entry.position().toString();
        if (entry.kind() == EntryKind.CONFIGURATION) {
            return position + " " + of(MembershipFormat.decode(entry.payload()));
        }
        if (entry.kind() != EntryKind.COMMAND) {
            return position + " " + entry.kind();
        }
        String text = entry.payload().asString();
        return text.equals(position) ? position : position + " '" + text + "'";
    }

    private static String value(Message message, RecordComponent component) {
        try {
            Object value = component.getAccessor().invoke(message);
            if (value instanceof Payload payload) {
                return "'" + payload.asString() + "'";
            }
            if (value instanceof ReplicaId replica) {
                return node(replica);
            }
            if (message instanceof AppendEntries append && component.getName().equals("entries")) {
                return entries(append.entries());
            }
            return String.valueOf(value);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("can't read " + component, e);
        }
    }
}
