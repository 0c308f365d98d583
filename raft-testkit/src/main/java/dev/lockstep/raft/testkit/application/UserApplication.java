package dev.lockstep.raft.testkit.application;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.check.LinearizabilityChecker;
import dev.lockstep.raft.testkit.check.Model;
import dev.lockstep.raft.testkit.check.Operation;
import dev.lockstep.raft.testkit.check.TypedModel;
import dev.lockstep.raft.testkit.check.Verdict;
import dev.lockstep.raft.testkit.diagnosis.Finding;
import dev.lockstep.raft.testkit.diagnosis.Subject;
import dev.lockstep.raft.testkit.diagnosis.Values;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Adapts a user's state machine and its command and query generators. */
public final class UserApplication implements Application<UserApplication.Request, Payload> {
    private static final double QUESTIONS = 0.4;
    private static final int MOST_QUESTIONS_KEPT = 500;

    private final Subject subject;
    private final Function<SeededRandom, Payload> commands;
    private final @Nullable Function<SeededRandom, Payload> questions;
    private final @Nullable Model<?, Request, Payload> model;
    private final Set<Payload> asked = new LinkedHashSet<>();

    /** A command or a query. */
    public record Request(Payload payload, boolean read) {
        @Override
        public String toString() {
            return (read ? "query " : "command ") + Values.show(payload);
        }
    }

    public UserApplication(
            Subject subject,
            Function<SeededRandom, Payload> commands,
            @Nullable Function<SeededRandom, Payload> questions,
            @Nullable Model<?, Request, Payload> model) {
        this.subject = subject;
        this.commands = commands;
        this.questions = questions;
        this.model = model;
    }

    @Override
    public StateMachine machine() {
        return subject.newMachine();
    }

    @Override
    public void closeMachines() {
        subject.close();
    }

    @Override
    public void checkStates(List<Command> log, Map<String, StateMachine> replicas) {
        subject.check(log, finalQueries(), replicas);
    }

    @Override
    public void onScheduledCommand(ScheduledListener<Request, Payload> listener) {
        subject.onScheduledCommand(
                (command, result) ->
                        listener.applied(command, new Request(command, false), result));
    }

    @Override
    public @Nullable Finding diagnose(List<Command> log) {
        return subject.diagnose(log, finalQueries());
    }

    @Override
    public Request draw(SeededRandom random) {
        if (questions == null || !random.chance(QUESTIONS)) {
            return drawForFlood(random);
        }
        Payload question = questions.apply(random);
        if (asked.size() < MOST_QUESTIONS_KEPT) {
            asked.add(question);
        }
        return new Request(question, true);
    }

    @Override
    public Request drawForFlood(SeededRandom random) {
        return new Request(commands.apply(random), false);
    }

    @Override
    public boolean isRead(Request input) {
        return input.read();
    }

    @Override
    public Payload encode(long id, Request input) {
        return input.payload();
    }

    @Override
    public Payload decode(Request input, Payload answer) {
        return answer;
    }

    @Override
    public List<Payload> finalQueries() {
        return new ArrayList<>(asked);
    }

    @Override
    public Verdict check(List<Operation<Request, Payload>> history) {
        return model == null
                ? new Verdict(Verdict.Kind.LINEARIZABLE, 0, "")
                : new LinearizabilityChecker<>(model).check(history);
    }

    @Override
    public List<Operation<Request, Payload>> counterexample(
            List<Operation<Request, Payload>> history) {
        return model == null
                ? List.of()
                : new LinearizabilityChecker<>(model).counterexample(history);
    }

    public static <S> Model<S, Request, Payload> adapt(Model<S, Payload, Payload> model) {
        return new Model<S, Request, Payload>() {
            @Override
            public S initial() {
                return model.initial();
            }

            @Override
            public @Nullable S step(S state, Request input, @Nullable Payload output) {
                return model.step(state, input.payload(), output);
            }

            @Override
            public Object partition(Request input) {
                return model.partition(input.payload());
            }

            @Override
            public boolean readOnly(Request input) {
                return input.read();
            }
        };
    }

    public static <S, C, Q, R> Model<S, Request, Payload> adapt(
            Codecs<C, Q, R> codecs, TypedModel<S, C, Q, R> model) {
        return new Model<S, Request, Payload>() {
            @Override
            public S initial() {
                return model.initial();
            }

            @Override
            public @Nullable S step(S state, Request input, @Nullable Payload output) {
                R result = output == null ? null : codecs.results().decode(output);
                if (!input.read()) {
                    return model.apply(state, codecs.commands().decode(input.payload()), result);
                }
                Q query = codecs.queries().decode(input.payload());
                return result == null || model.allows(state, query, result) ? state : null;
            }

            @Override
            public boolean readOnly(Request input) {
                return input.read();
            }
        };
    }
}
