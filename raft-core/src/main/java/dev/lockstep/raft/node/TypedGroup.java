package dev.lockstep.raft.node;

import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.RaftException;
import dev.lockstep.raft.spi.ReadLevel;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A group that takes an application's own commands and gives its own answers; made by {@link
 * RaftGroup#typed}. What the codec throws while a command is encoded comes out of the call, and
 * nothing was done.
 *
 * @param <C> of commands and questions
 * @param <A> of what the state machine answers to both
 */
public final class TypedGroup<C, A> {
    private final RaftGroup group;
    private final Codec<C> commands;
    private final Codec<A> answers;

    TypedGroup(RaftGroup group, Codec<C> commands, Codec<A> answers) {
        this.group = group;
        this.commands = commands;
        this.answers = answers;
    }

    /** The group itself, for everything else. */
    public RaftGroup group() {
        return group;
    }

    /**
     * As {@link RaftGroup#propose}.
     *
     * @return fails with {@link OutcomeUnknown}, too, when the answer can't be decoded; the message
     *     says that the command took effect
     */
    public CompletableFuture<A> propose(C command) {
        return answerTo(group.propose(commands.encode(command)), TypedGroup::applied);
    }

    /** As {@link RaftSession#propose}, in a session of this group. */
    public CompletableFuture<A> propose(RaftSession session, C command) {
        return answerTo(session.propose(commands.encode(command)), TypedGroup::applied);
    }

    /** As {@link RaftGroup#read(Payload)}. */
    public CompletableFuture<A> read(C question) {
        return read(question, ReadLevel.LINEARIZABLE);
    }

    /** As {@link RaftGroup#read(Payload, ReadLevel)}. */
    public CompletableFuture<A> read(C question, ReadLevel level) {
        return answerTo(group.read(commands.encode(question), level), TypedGroup::notRead);
    }

    private static RaftException applied(Throwable why) {
        return new OutcomeUnknown(
                "the command took effect, but its answer can't be decoded here: " + why);
    }

    private static RaftException notRead(Throwable why) {
        return new NotDone(NotDone.Reason.QUERY_FAILED, "the answer can't be decoded here: " + why);
    }

    /** A future that fails with what the other one does, and not with that in an envelope. */
    private CompletableFuture<A> answerTo(
            CompletableFuture<Payload> asked, Function<Throwable, RaftException> strange) {
        CompletableFuture<A> answer = asked.newIncompleteFuture();
        CompletableFuture<Payload> unusedEnd =
                asked.whenComplete(
                        (payload, why) -> {
                            if (why != null) {
                                answer.completeExceptionally(why);
                                return;
                            }
                            try {
                                answer.complete(answers.decode(payload));
                            } catch (Throwable e) {
                                RaftException failure = strange.apply(e);
                                failure.initCause(e);
                                answer.completeExceptionally(failure);
                            }
                        });
        return answer;
    }
}
