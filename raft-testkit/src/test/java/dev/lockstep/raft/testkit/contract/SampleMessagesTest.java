package dev.lockstep.raft.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.message.Message;
import dev.lockstep.raft.model.Payload;
import java.lang.reflect.RecordComponent;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SampleMessagesTest {
    @Test
    void everyMessageTypeHasASample() {
        assertThat(SampleMessages.all())
                .<Class<?>>extracting(Message::getClass)
                .containsOnly(Message.class.getPermittedSubclasses());
    }

    /** An encoding that forgets a field is noticed only if a sample differs from its default. */
    @Test
    void everyFieldHasASample() throws ReflectiveOperationException {
        Map<String, Set<Object>> values = new TreeMap<>();
        collect(SampleMessages.all(), values);

        assertThat(values).containsKeys("StateHash.parts", "Membership.joining");
        values.values().removeIf(SampleMessagesTest::showsALoss);
        assertThat(values)
                .as("fields without a telling sample; these two describe only a local file")
                .containsOnlyKeys("SnapshotMeta.byReference", "SnapshotMeta.withoutCommands");
    }

    private static void collect(Object value, Map<String, Set<Object>> values)
            throws ReflectiveOperationException {
        if (value instanceof Collection<?> elements) {
            for (Object element : elements) {
                collect(element, values);
            }
        } else if (value instanceof Record) {
            for (RecordComponent field : value.getClass().getRecordComponents()) {
                Object content = field.getAccessor().invoke(value);
                String name = value.getClass().getSimpleName() + "." + field.getName();
                values.computeIfAbsent(name, unused -> new HashSet<>()).add(content);
                collect(content, values);
            }
        }
    }

    /** The default of a flag or an enum may be any value, so these need two. */
    private static boolean showsALoss(Set<Object> seen) {
        Object only = seen.iterator().next();
        List<Object> blank =
                List.of(0, 0L, "", List.of(), Map.of(), OptionalLong.empty(), Payload.EMPTY);
        return seen.size() > 1
                || !(only == null
                        || only instanceof Boolean
                        || only instanceof Enum
                        || blank.contains(only));
    }
}
