package dev.lockstep.raft.core.autopilot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Configuration;
import dev.lockstep.raft.model.Membership;
import dev.lockstep.raft.model.MembershipChange;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.ReplicaId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AutopilotPolicyTest {
    private static final ReplicaId LEADER = replica("a", 1);
    private static final ReplicaId FOLLOWER = replica("b", 1);
    private static final ReplicaId DEAD = replica("c", 1);
    private static final ReplicaId STANDBY = replica("d", 1);
    private static final ReplicaId REMOTE = replica("e", 1);
    private static final ReplicaId SECOND = replica("f", 1);
    private static final ReplicaId WITNESS = new ReplicaId(DEAD.node(), new UUID(0x8000, 1));
    private static final MembershipChange SWAP =
            MembershipChange.builder().promote("d").demote("c").expecting(7).build();

    private final Map<String, String> zones = new HashMap<>();
    private final AutopilotPolicy policy =
            new AutopilotPolicy(
                    LEADER,
                    new AutopilotRules(
                            Duration.ofSeconds(10),
                            Duration.ofSeconds(4),
                            3,
                            List.of(),
                            List.of(REMOTE.node())),
                    Duration.ofSeconds(1),
                    node -> zones.get(node.value()));
    private Membership members =
            new Membership(List.of(LEADER, FOLLOWER, DEAD), List.of(), List.of(STANDBY, REMOTE));
    private Set<ReplicaId> silent = Set.of(DEAD, WITNESS);
    private Set<ReplicaId> lagging = Set.of();
    private ReplicaId newcomer;
    private boolean paused;

    private static ReplicaId replica(String node, int incarnation) {
        return new ReplicaId(NodeId.of(node), new UUID(0, incarnation));
    }

    private MemberSample sample(ReplicaId member) {
        boolean responded = !silent.contains(member);
        return new MemberSample(
                member,
                responded,
                responded && !lagging.contains(member),
                member.equals(DEAD) ? newcomer : null);
    }

    private List<MembershipChange> run(int intervals) {
        List<MembershipChange> changes = new ArrayList<>();
        for (int i = 0; i < intervals; i++) {
            policy.observe(
                    members,
                    members.replicas().stream().skip(1).map(this::sample).toList(),
                    paused,
                    (node, reachable) -> {});
            changes.add(policy.nextChange(new Configuration(7, members, true)));
        }
        changes.removeIf(Objects::isNull);
        return changes;
    }

    @Test
    void swapIsConditionalAndRetriedAfterACooldown() {
        assertThat(run(9)).isEmpty();
        assertThat(run(1)).containsExactly(SWAP);
        assertThat(run(3)).isEmpty();
        assertThat(run(1)).containsExactly(SWAP);
    }

    /** Places the nodes a, b, c and so on in one-letter zones; a question mark is unknown. */
    private void place(String letters) {
        for (int i = 0; i < letters.length(); i++) {
            String zone = letters.substring(i, i + 1);
            zones.put(Character.toString('a' + i), zone.equals("?") ? null : zone);
        }
    }

    private void addSecondStandby() {
        members = new Membership(members.voters(), List.of(), List.of(STANDBY, REMOTE, SECOND));
    }

    private static MembershipChange swapFor(String standby) {
        return MembershipChange.builder().promote(standby).demote("c").expecting(7).build();
    }

    @ParameterizedTest
    @CsvSource({
        "xyzxzz, f", // keeps the spread
        "xyzzzx, d",
        "xyxyzz, f", // restores it
        "xyz?zz, f", // a known zone is better than an unknown one
        "xyzxz?, f", // an unknown one is better than a fatal one
        "xxzxzy, f", // no standby is enough, so the best spread counts
        "xyzxzy, d", // only the excluded learner would be enough
        "??????, d"
    })
    void standbyIsChosenByZone(String placement, String expected) {
        place(placement);
        addSecondStandby();
        assertThat(run(10)).containsExactly(swapFor(expected));
    }

    @ParameterizedTest
    @CsvSource({"true, f", "false, d"})
    void standbyInTheRightZoneGetsLimitedTimeToBecomeStable(boolean catchesUp, String expected) {
        place("xyzxzz");
        addSecondStandby();
        lagging = Set.of(SECOND);
        assertThat(run(10)).isEmpty();
        lagging = catchesUp ? Set.of() : lagging;
        assertThat(run(4)).containsExactly(swapFor(expected));
    }

    @Test
    void lossOfAWholeZoneDoesNotDelayTheReplacement() {
        place("xyzxzz");
        addSecondStandby();
        silent = Set.of(DEAD, SECOND);
        assertThat(run(10)).containsExactly(SWAP);
    }

    @Test
    void groupBelowTheMinimumGrowsIntoANewZone() {
        place("xyzxzz");
        members = Membership.ofVoters(List.of(LEADER, FOLLOWER));
        addSecondStandby();
        assertThat(run(4))
                .containsExactly(MembershipChange.builder().promote("f").expecting(7).build());
    }

    @Test
    void pausesAndTimeWithoutAQuorumDoNotCount() {
        paused = true;
        assertThat(run(20)).isEmpty();
        paused = false;
        silent = Set.of(DEAD, FOLLOWER);
        assertThat(run(20)).isEmpty();
        silent = Set.of(DEAD);
        assertThat(run(9)).isEmpty();
        assertThat(run(1)).containsExactly(SWAP);
    }

    @Test
    void newLeadershipCountsFromZero() {
        assertThat(run(9)).isEmpty();
        policy.leadershipLost();
        assertThat(run(9)).isEmpty();
    }

    @Test
    void laggingAndExcludedLearnersAreNotPromoted() {
        lagging = Set.of(STANDBY);
        assertThat(run(20)).isEmpty();
    }

    @Test
    void groupDoesNotShrinkWhileAStandbyCatchesUp() {
        members =
                new Membership(
                        List.of(LEADER, FOLLOWER, DEAD, REMOTE), List.of(), List.of(STANDBY));
        lagging = Set.of(STANDBY);
        assertThat(run(20)).isEmpty();
        silent = Set.of(DEAD, STANDBY);
        assertThat(run(10))
                .containsExactly(MembershipChange.builder().demote("c").expecting(7).build());
    }

    @Test
    void groupBelowTheMinimumPromotesOnlyAStableStandby() {
        members = new Membership(List.of(LEADER, FOLLOWER), List.of(), List.of(STANDBY, REMOTE));
        lagging = Set.of(STANDBY);
        assertThat(run(20)).isEmpty();
        lagging = Set.of();
        assertThat(run(4))
                .containsExactly(MembershipChange.builder().promote("d").expecting(7).build());
    }

    @Test
    void joiningLearnerCountsTowardsTheMinimum() {
        members =
                new Membership(
                        List.of(LEADER, FOLLOWER),
                        List.of(),
                        List.of(DEAD, STANDBY),
                        List.of(DEAD));
        silent = Set.of();
        assertThat(run(20)).isEmpty();
    }

    @Test
    void deadWitnessIsKept() {
        members = new Membership(List.of(LEADER, FOLLOWER, WITNESS), List.of(), List.of(STANDBY));
        assertThat(run(20)).isEmpty();
    }

    @Test
    void standbyReplacesADeadJoiningLearner() {
        members =
                new Membership(
                        List.of(LEADER, FOLLOWER),
                        List.of(),
                        List.of(DEAD, STANDBY),
                        List.of(DEAD));
        assertThat(run(10))
                .containsExactly(
                        MembershipChange.builder().promote("d").remove("c").expecting(7).build());
    }

    @Test
    void newcomerReplacesOnlyASilentMember() {
        newcomer = replica("c", 2);
        silent = Set.of();
        assertThat(run(20)).isEmpty();
        silent = Set.of(DEAD);
        assertThat(run(4))
                .containsExactly(MembershipChange.builder().replace("c").expecting(7).build());
    }

    @Test
    void newcomerOfAnotherKindIsIgnored() {
        newcomer = WITNESS;
        assertThat(run(10)).containsExactly(SWAP);
    }

    @Test
    void formerMemberIsNotReadmitted() {
        newcomer = replica("c", 2);
        policy.configurationChanged(
                new Configuration(0, Membership.ofVoters(List.of(LEADER, newcomer)), true));
        policy.configurationChanged(new Configuration(7, members, true));
        assertThat(run(10)).containsExactly(SWAP);
    }
}
