package dev.lockstep.raft.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FounderKeysTest {
    private static final String ALONE = "n1=127.0.0.1:1";
    private static final String THREE = ALONE + ",n2=127.0.0.1:2,n3=127.0.0.1:3";

    private static ConfigLoader loader(String peers, String founders) {
        return HostConfig.loader()
                .map(Map.of("cluster", "c", "node", "n1", "peers", peers, "storage.directory", "x"))
                .environment(Map.of("LOCKSTEP_FOUNDERS", founders, "LOCKSTEP_JOIN", "true"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "n1", "n1, n2, n3", "n2,gone", "none-after-a-restore"})
    void hostThatIsNoFounderAcceptsFoundersThatHaveLeft(String founders) {
        assertThatNoException().isThrownBy(() -> loader(THREE, founders).load().hostBuilder());
    }

    @Test
    void founderNeverBootstrapsWithAShorterList() {
        assertThatIllegalArgumentException()
                .isThrownBy(loader(THREE, "n1,n2,n4")::load)
                .withMessageContainingAll("LOCKSTEP_FOUNDERS", "n4, which is not among the peers");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "n2"})
    void hostThatIsNoFounderNeedsAnotherPeer(String founders) {
        assertThatIllegalArgumentException()
                .isThrownBy(loader(ALONE, founders)::load)
                .withMessageContaining("no cluster to join");
    }

    @ParameterizedTest
    @CsvSource({"true, founders", "n2:8080, true or false"})
    void joinVariableOfASharedEnvironmentIsNotSkipped(String value, String message) {
        Map<String, String> keys =
                Map.of("cluster", "c", "node", "n1", "peers", ALONE, "storage.directory", "x");
        ConfigLoader loader =
                HostConfig.loader()
                        .map(keys)
                        .environment(Map.of("LOCKSTEP_JOIN", value), unknown -> {});
        assertThatThrownBy(loader::load).hasMessageContainingAll("LOCKSTEP_JOIN", message);
    }

    @Test
    void witnessIgnoresTheFounders() {
        HostConfig config = loader(THREE, "n1,gone").map(Map.of("witnesses", "n1")).load();
        assertThat(config.isWitness()).isTrue();
    }
}
