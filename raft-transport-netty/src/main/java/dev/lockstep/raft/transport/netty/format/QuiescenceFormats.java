package dev.lockstep.raft.transport.netty.format;

import static com.google.protobuf.WireFormat.WIRETYPE_FIXED64;
import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;
import static com.google.protobuf.WireFormat.WIRETYPE_VARINT;
import static dev.lockstep.raft.transport.netty.format.AppendEntriesFormat.position;

import dev.lockstep.raft.message.HostAnswer;
import dev.lockstep.raft.message.HostQuestion;
import dev.lockstep.raft.message.LeaderClaim;
import dev.lockstep.raft.message.RequestSleep;
import dev.lockstep.raft.message.SleepReply;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.transport.netty.wire.Wire;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/** Maps the messages of quiescent groups and host liveness checks to the generated classes. */
final class QuiescenceFormats {

    private QuiescenceFormats() {}

    static void addTo(MessageFormats formats) {
        formats.generated(
                Wire.Envelope.REQUEST_SLEEP_FIELD_NUMBER,
                RequestSleep.class,
                Wire.RequestSleep.getDefaultInstance(),
                m ->
                        Wire.RequestSleep.newBuilder()
                                .setTerm(m.term())
                                .setLastTerm(m.last().term())
                                .setLastIndex(m.last().index())
                                .setAttempt(m.attempt())
                                .build(),
                w ->
                        new RequestSleep(
                                w.getTerm(),
                                position(w.getLastTerm(), w.getLastIndex()),
                                w.getAttempt()));
        formats.generated(
                Wire.Envelope.SLEEP_REPLY_FIELD_NUMBER,
                SleepReply.class,
                Wire.SleepReply.getDefaultInstance(),
                m ->
                        Wire.SleepReply.newBuilder()
                                .setTerm(m.term())
                                .setAttempt(m.attempt())
                                .setAsleep(m.asleep())
                                .build(),
                w -> new SleepReply(w.getTerm(), w.getAttempt(), w.getAsleep()));
        // Claims are read only in packed form; the generated parsers would also take them unpacked.
        formats.add(
                Wire.Envelope.HOST_QUESTION_FIELD_NUMBER,
                HostQuestion.class,
                GeneratedFormat.withReader(
                        Wire.HostQuestion.getDefaultInstance(),
                        m -> Wire.HostQuestion.newBuilder().addAllClaims(pairs(m.claims())).build(),
                        new FieldReader(WIRETYPE_LENGTH_DELIMITED),
                        in -> new HostQuestion(claims(in.payload()))));
        formats.add(
                Wire.Envelope.HOST_ANSWER_FIELD_NUMBER,
                HostAnswer.class,
                GeneratedFormat.withReader(
                        Wire.HostAnswer.getDefaultInstance(),
                        m ->
                                Wire.HostAnswer.newBuilder()
                                        .setBoot(m.boot())
                                        .setBootNonce(m.bootNonce())
                                        .addAllWrong(pairs(m.wrong()))
                                        .build(),
                        new FieldReader(
                                WIRETYPE_VARINT, WIRETYPE_FIXED64, WIRETYPE_LENGTH_DELIMITED),
                        in -> new HostAnswer(in.number(1), in.number(2), claims(in.payload()))));
    }

    private static List<Long> pairs(List<LeaderClaim> claims) {
        List<Long> pairs = new ArrayList<>(2 * claims.size());
        for (LeaderClaim claim : claims) {
            pairs.add(claim.group());
            pairs.add(claim.term());
        }
        return pairs;
    }

    private static List<LeaderClaim> claims(Payload packed) {
        if (packed.size() % (2 * Long.BYTES) != 0) {
            throw new IllegalArgumentException(
                    "leader claims must be a multiple of 16 bytes: " + packed.size());
        }
        ByteBuffer bytes = packed.asByteBuffer().order(ByteOrder.LITTLE_ENDIAN);
        List<LeaderClaim> claims = new ArrayList<>(packed.size() / (2 * Long.BYTES));
        while (bytes.hasRemaining()) {
            claims.add(new LeaderClaim(bytes.getLong(), bytes.getLong()));
        }
        return claims;
    }
}
