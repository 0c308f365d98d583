package dev.lockstep.raft.transport.netty.format;

import static dev.lockstep.raft.transport.netty.format.AppendEntriesFormat.position;

import dev.lockstep.raft.message.LogTimeReply;
import dev.lockstep.raft.message.PreVoteReply;
import dev.lockstep.raft.message.ReachProbe;
import dev.lockstep.raft.message.ReplicaClosed;
import dev.lockstep.raft.message.RequestLogTime;
import dev.lockstep.raft.message.RequestPreVote;
import dev.lockstep.raft.message.RequestVote;
import dev.lockstep.raft.message.Resignation;
import dev.lockstep.raft.message.TimeoutNow;
import dev.lockstep.raft.message.VoteReply;
import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.transport.netty.wire.Wire;

/** Maps the election, leadership transfer and log time messages to the generated classes. */
final class ElectionFormats {

    private ElectionFormats() {}

    private static void addLogTime(MessageFormats formats) {
        formats.generated(
                Wire.Envelope.REQUEST_LOG_TIME_FIELD_NUMBER,
                RequestLogTime.class,
                Wire.RequestLogTime.getDefaultInstance(),
                m -> Wire.RequestLogTime.newBuilder().setSentNanos(m.sentNanos()).build(),
                w -> new RequestLogTime(w.getSentNanos()));
        formats.generated(
                Wire.Envelope.LOG_TIME_REPLY_FIELD_NUMBER,
                LogTimeReply.class,
                Wire.LogTimeReply.getDefaultInstance(),
                m ->
                        Wire.LogTimeReply.newBuilder()
                                .setSentNanos(m.sentNanos())
                                .setMillis(m.millis())
                                .setConfirmed(m.confirmed())
                                .build(),
                w -> new LogTimeReply(w.getSentNanos(), w.getMillis(), w.getConfirmed()));
    }

    private static void addAvailability(MessageFormats formats) {
        formats.generated(
                Wire.Envelope.REPLICA_CLOSED_FIELD_NUMBER,
                ReplicaClosed.class,
                Wire.ReplicaClosed.getDefaultInstance(),
                m -> Wire.ReplicaClosed.getDefaultInstance(),
                w -> new ReplicaClosed());
        formats.generated(
                Wire.Envelope.REACH_PROBE_FIELD_NUMBER,
                ReachProbe.class,
                Wire.ReachProbe.getDefaultInstance(),
                m ->
                        Wire.ReachProbe.newBuilder()
                                .setMember(m.member().value())
                                .setResponse(m.response())
                                .build(),
                w -> new ReachProbe(NodeId.of(w.getMember()), w.getResponse()));
    }

    static void addTo(MessageFormats formats) {
        addAvailability(formats);
        addLogTime(formats);
        formats.generated(
                Wire.Envelope.REQUEST_PRE_VOTE_FIELD_NUMBER,
                RequestPreVote.class,
                Wire.RequestPreVote.getDefaultInstance(),
                m ->
                        Wire.RequestPreVote.newBuilder()
                                .setTerm(m.term())
                                .setLastTerm(m.last().term())
                                .setLastIndex(m.last().index())
                                .build(),
                w -> new RequestPreVote(w.getTerm(), position(w.getLastTerm(), w.getLastIndex())));
        formats.generated(
                Wire.Envelope.PRE_VOTE_REPLY_FIELD_NUMBER,
                PreVoteReply.class,
                Wire.PreVoteReply.getDefaultInstance(),
                m ->
                        Wire.PreVoteReply.newBuilder()
                                .setTerm(m.term())
                                .setGranted(m.granted())
                                .setLeader(m.leader() == null ? "" : m.leader().value())
                                .setLeaderHasQuorum(m.leaderHasQuorum())
                                .build(),
                w ->
                        new PreVoteReply(
                                w.getTerm(),
                                w.getGranted(),
                                w.getLeader().isEmpty() ? null : NodeId.of(w.getLeader()),
                                w.getLeaderHasQuorum()));
        formats.generated(
                Wire.Envelope.REQUEST_VOTE_FIELD_NUMBER,
                RequestVote.class,
                Wire.RequestVote.getDefaultInstance(),
                m ->
                        Wire.RequestVote.newBuilder()
                                .setTerm(m.term())
                                .setLastTerm(m.last().term())
                                .setLastIndex(m.last().index())
                                .setTransfer(m.transfer())
                                .build(),
                w ->
                        new RequestVote(
                                w.getTerm(),
                                position(w.getLastTerm(), w.getLastIndex()),
                                w.getTransfer()));
        formats.generated(
                Wire.Envelope.VOTE_REPLY_FIELD_NUMBER,
                VoteReply.class,
                Wire.VoteReply.getDefaultInstance(),
                m -> Wire.VoteReply.newBuilder().setTerm(m.term()).setGranted(m.granted()).build(),
                w -> new VoteReply(w.getTerm(), w.getGranted()));
        formats.generated(
                Wire.Envelope.TIMEOUT_NOW_FIELD_NUMBER,
                TimeoutNow.class,
                Wire.TimeoutNow.getDefaultInstance(),
                m -> Wire.TimeoutNow.newBuilder().setTerm(m.term()).build(),
                w -> new TimeoutNow(w.getTerm()));
        formats.generated(
                Wire.Envelope.RESIGNATION_FIELD_NUMBER,
                Resignation.class,
                Wire.Resignation.getDefaultInstance(),
                m -> Wire.Resignation.newBuilder().setTerm(m.term()).build(),
                w -> new Resignation(w.getTerm()));
    }
}
