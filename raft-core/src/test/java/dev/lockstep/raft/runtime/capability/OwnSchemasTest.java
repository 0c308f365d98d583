package dev.lockstep.raft.runtime.capability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.spi.CommandSchema;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

    private void openOnTrial(long group, String description) {
        own.opened(group, new Schema(description), description);
    }

    private void open(long group, String description) {
        openOnTrial(group, description);
        own.passed(group);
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

    @ParameterizedTest
    @ValueSource(ints = {1, OwnSchemas.MAX_LISTED, 1000})
    void earlierSchemaOutlastsRestartsUntilTheReplicaHasPassed(int count) {
        List<Long> groups = LongStream.range(0, count).boxed().toList();
        groups.forEach(group -> open(group, "a1"));
        for (int boot = 0; boot < 3; boot++) {
            restart(groups);
            groups.forEach(group -> openOnTrial(group, "a2"));
            assertThat(seen(0, "a1")).as("the last is for 0.11").containsExactly("a2", "a1");
        }
        groups.stream().skip(1).forEach(own::passed);
        assertThat(seen(0, "a1")).containsExactly("a2", "a1");

        own.passed(0);

        groups.forEach(group -> assertThat(seen(group, "a1")).containsExactly("a2"));
    }

    @Test
    void unopenedGroupsKeepTheEarlierDefaultIfTheHostDiesOnTrial() {
        List<Long> groups = LongStream.range(0, 300).boxed().toList();
        groups.forEach(group -> open(group, "a1"));
        for (int boot = 0; boot < 3; boot++) {
            restart(groups);
            openOnTrial(0, "a2");
            assertThat(seen(299, "a1")).contains("a1");
        }
    }

    @Test
    void replicaIsNewUntilItHasPassed() {
        openOnTrial(1, "a1");
        assertThat(AdvertisedSchemas.parse(own.text()).isNew(1)).isTrue();
        assertThat(seen(1, "a2")).containsExactly("a1");

        own.passed(1);
        restart(List.of(1L));
        openOnTrial(1, "a2");
        assertThat(AdvertisedSchemas.parse(own.text()).isNew(1)).isFalse();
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
