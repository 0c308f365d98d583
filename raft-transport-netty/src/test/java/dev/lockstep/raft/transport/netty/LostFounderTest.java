package dev.lockstep.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.PeerAddress;
import dev.lockstep.raft.model.Role;
import dev.lockstep.raft.node.RaftGroup;
import dev.lockstep.raft.node.RaftHost;
import dev.lockstep.raft.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * One node has founded a group, two have joined, and the first comes back without its directory.
 */
@Tag("slow")
class LostFounderTest {
    private static final NodeId N1 = NodeId.of("n1");

    @TempDir private Path folder;
    private final TestNet names = new TestNet("n1", "n2", "n3");
    private final List<Member> members = new ArrayList<>();

    @AfterEach
    void closeAll() throws IOException {
        for (Member member : members) {
            member.close();
        }
    }

    private Member start(
            String node,
            List<PeerAddress> peers,
            BiFunction<RaftHost, StateMachine, RaftGroup> opening)
            throws IOException {
        Member member = Member.start(folder, names, node, peers, null, 1, opening);
        members.add(member);
        return member;
    }

    private static RaftGroup found(RaftHost host, StateMachine machine) {
        return host.open("counter", List.of(N1), machine);
    }

    private static RaftGroup join(RaftHost host, StateMachine machine) {
        return host.join("counter", machine);
    }

    /** As one does who begins with a single node. */
    private void foundAloneAndLoseTheFounder() throws IOException {
        Member founder = start("n1", names.peers().subList(0, 1), LostFounderTest::found);
        assertThat(founder.count(1)).isEqualTo(1);
        for (String node : List.of("n2", "n3")) {
            Member joined = start(node, names.peers(), LostFounderTest::join);
            Configuration unusedVotes = joined.group().awaitVoter(NodeId.of(node)).join();
        }
        members.remove(founder);
        founder.close();
        Files.move(folder.resolve("n1"), folder.resolve("lost"));
    }

    @Test
    void wipedNodeDoesNotBootstrapAndIsReplaced() throws IOException {
        foundAloneAndLoseTheFounder();
        Member other = members.get(0);
        Member back = start("n1", names.peers(), LostFounderTest::found);
        awaitAmnesia(back);
        assertThat(back.group().status().role()).isEqualTo(Role.FOLLOWER);
        assertThat(other.count(1)).isEqualTo(2);
        replace(back, other);
        assertThat(back.count(1)).isEqualTo(3);
    }

    @Test
    void wipedNodeWaitsWhileItsPeersAreDown() throws IOException {
        foundAloneAndLoseTheFounder();
        closeAll();
        members.clear();
        Member back = start("n1", names.peers(), LostFounderTest::found);
        await().until(() -> back.group().status().fault() != null);
        assertThat(back.group().status().fault().code()).isEqualTo(Fault.Code.FOUNDING_WAITS);
        assertThat(back.group().members()).isNull();
        start("n2", names.peers(), LostFounderTest::join);
        start("n3", names.peers(), LostFounderTest::join);
        awaitAmnesia(back);
        assertThat(members.get(1).count(1)).isEqualTo(2);
    }

    @Test
    void joiningNodeDoesNotBootstrapWhileItsPeersAreDown() throws IOException {
        foundAloneAndLoseTheFounder();
        closeAll();
        members.clear();
        Member back = start("n1", names.peers(), LostFounderTest::join);
        start("n2", names.peers(), LostFounderTest::join);
        start("n3", names.peers(), LostFounderTest::join);
        awaitAmnesia(back);
        replace(back, members.get(1));
        assertThat(back.count(1)).isEqualTo(2);
    }

    private static void awaitAmnesia(Member back) {
        await().until(
                        () -> {
                            Fault fault = back.group().status().fault();
                            return fault != null && fault.code() == Fault.Code.AMNESIA;
                        });
    }

    private static void replace(Member back, Member by) {
        Configuration unusedReplaced =
                by.group().changeMembers(MembershipChange.builder().replace("n1").build()).join();
        Configuration unusedVotes = back.group().awaitVoter(N1).join();
    }

    /** Its settings are those that it founded the group with, so it can't know of the others. */
    @Test
    void duplicateBootstrapStopsWhenTheOriginalGroupConnects() throws IOException {
        foundAloneAndLoseTheFounder();
        Member other = members.get(0);
        Member back = start("n1", names.peers().subList(0, 1), LostFounderTest::found);
        await().until(() -> back.group().status().role() == Role.HALTED);
        Fault fault = back.group().status().fault();
        assertThat(fault.code()).isEqualTo(Fault.Code.FOUNDING_MISMATCH);
        assertThat(fault.message()).contains("another group of the same name");
        assertThat(other.count(1)).isEqualTo(2);
        assertThat(other.group().status().fault()).isNull();

        closeAll();
        members.clear();
        Member alone = start("n1", names.peers().subList(0, 1), LostFounderTest::found);
        await().until(() -> fault.equals(alone.group().status().fault()));
    }
}
