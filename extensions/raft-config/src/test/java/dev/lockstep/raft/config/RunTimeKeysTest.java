package dev.lockstep.raft.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.RaftOptions;
import dev.lockstep.raft.runtime.options.GroupKey;
import dev.lockstep.raft.runtime.options.Overrides;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class RunTimeKeysTest {
    @Test
    void reportedValuesAreValidConfiguration() {
        Map<String, String> reported =
                GroupKey.ALL.stream()
                        .collect(
                                Collectors.toMap(
                                        GroupKey::name, key -> key.in(RaftOptions.defaults())));
        assertThat(reported).containsOnlyKeys(Keys.RAFT.stream().map(Keys.Key::name).toList());
        RaftOptions.Builder builder = RaftOptions.defaults().with();
        Keys.RAFT.forEach(
                key ->
                        assertThat(key.setter().apply(builder, reported.get(key.name())))
                                .isSameAs(builder));
        assertThat(builder.build()).isEqualTo(RaftOptions.defaults());
        assertThat(Keys.ALL).containsAll(Overrides.changeableKeys());
    }
}
