package dev.lockstep.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class FoundersOptionTest {
    @Test
    void laterNodeAcceptsFoundersThatHaveLeft() {
        assertThat(founders("n4", "n2=b:1,n3=c:1,n4=d:1,n5=e:1")).containsExactly("n1", "n2", "n3");
        assertThat(founders("n6", "n4=d:1,n5=e:1,n6=f:1")).containsExactly("n4", "n5");
    }

    @Test
    void founderNeverBootstrapsWithAShorterList() {
        assertThatThrownBy(() -> founders("n2", "n2=b:1,n3=c:1"))
                .hasMessageContaining("n1, which is not in --peers");
    }

    private static List<String> founders(String self, String peers) {
        return Server.founders(
                        List.of("n1", "n2", "n3"), NodeId.of(self), PeerAddress.parseList(peers))
                .stream()
                .map(NodeId::value)
                .toList();
    }
}
