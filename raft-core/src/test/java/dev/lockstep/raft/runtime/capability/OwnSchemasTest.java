package dev.lockstep.raft.runtime.capability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.spi.CommandSchema;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class OwnSchemasTest {
    private static final int GROUPS = 100_000;

    private OwnSchemas own = new OwnSchemas(AdvertisedSchemas.parse(""), List.of());

    /** Descriptions with the same first letter are releases of one state machine. */
    private record Schema(String description) implements CommandSchema {
        @Override
        public Check checkFor(String other) {
            return null;
        }

        @Override
        public boolean isRelated(String other) {
            return other.charAt(0) == description.charAt(0);
        }
    }

    private void open(long group, String description) {
        own.opened(group, new Schema(description), description);
    }

    private List<String> seen(long group, String by) {
        return AdvertisedSchemas.parse(own.text()).candidates(group, new Schema(by)::isRelated);
    }

    private void restart(List<Long> stored) {
        own = new OwnSchemas(AdvertisedSchemas.parse(own.text()), stored);
    }

    @Test
    void manyGroupsOfTwoKindsAndTheirExceptionsFitAShortText() {
        LongStream.range(0, GROUPS).forEach(group -> open(group, group % 2 == 0 ? "a1" : "b1"));
        open(-1, "a2");
        own.openedWithoutSchema(-2);

        assertThat(own.text()).hasSizeLessThan(200).doesNotContain(" ", "=");
        assertThat(seen(0, "a3")).containsExactly("a1");
        assertThat(seen(1, "b3")).containsExactly("b1");
        assertThat(seen(-1, "a3")).containsExactly("a2");
        assertThat(seen(-2, "a3")).isEmpty();
        assertThat(seen(-3, "c1")).as("a group that is not open yet").isEmpty();
    }

    @Test
    void defaultOfThePreviousBootLastsUntilAnotherReleaseOpens() {
        LongStream.range(0, 1000).forEach(group -> open(group, "a2"));
        restart(LongStream.range(0, 1000).boxed().toList());
        assertThat(seen(999, "a2")).containsExactly("a2");
        open(0, "a1");
        assertThat(seen(999, "a2")).containsExactly("a1");
    }

    @Test
    void removedGroupsAreForgotten() {
        for (long group = 0; group < GROUPS; group++) {
            open(-1, "a1");
            open(group, "a1");
            own.removed(group);
        }
        assertThat(AdvertisedSchemas.parse(own.text()).listed()).containsOnlyKeys(-1L);
        restart(List.of());
        assertThat(own.text()).isEmpty();
    }

    @Test
    void textIsBoundedWithManyDistinctSchemas() {
        LongStream.range(0, 5000).forEach(group -> open(group, "a" + group));
        assertThat(own.text()).isNotEmpty().hasSizeLessThanOrEqualTo(OwnSchemas.MAX_CHARS);
    }
}
