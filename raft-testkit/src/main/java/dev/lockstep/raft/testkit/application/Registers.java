package dev.lockstep.raft.testkit.application;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.StateMachine;
import dev.lockstep.raft.testkit.application.RegisterModel.Answer;
import dev.lockstep.raft.testkit.application.RegisterModel.Call;
import dev.lockstep.raft.testkit.application.RegisterModel.CompareAndSet;
import dev.lockstep.raft.testkit.application.RegisterModel.Get;
import dev.lockstep.raft.testkit.application.RegisterModel.Set;
import dev.lockstep.raft.testkit.check.LinearizabilityChecker;
import dev.lockstep.raft.testkit.check.Operation;
import dev.lockstep.raft.testkit.check.Verdict;
import dev.lockstep.raft.testkit.sim.SeededRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The simulator's built-in application: a few registers that all clients contend for. */
public final class Registers implements Application<Call, Answer> {
    private static final int KEYS = 4;
    private static final int FLOODED_KEYS = 1_000_000;
    private static final int VALUES = 1_000_000;

    /** The last value seen for each key, so that a compare-and-set can succeed. */
    private final Map<String, Long> latest = new HashMap<>();

    @Override
    public StateMachine machine() {
        return new RegisterMachine();
    }

    @Override
    public Call draw(SeededRandom random) {
        String key = "k" + random.nextInt(KEYS);
        return switch (random.nextInt(5)) {
            case 0, 1 -> new Get(key);
            case 2, 3 -> new Set(key, random.nextInt(VALUES));
            default -> new CompareAndSet(key, latest.getOrDefault(key, 0L), random.nextInt(VALUES));
        };
    }

    /** Uses a mostly uncontended key to keep the linearizability search tractable. */
    @Override
    public Call drawForFlood(SeededRandom random) {
        return new Set("f" + random.nextInt(FLOODED_KEYS), random.nextInt(VALUES));
    }

    @Override
    public boolean isRead(Call input) {
        return input instanceof Get;
    }

    @Override
    public Payload encode(long id, Call input) {
        return RegisterMachine.encode(id, input);
    }

    @Override
    public Answer decode(Call input, Payload answer) {
        Answer decoded = RegisterMachine.decode(answer);
        latest.put(input.key(), input instanceof Set set ? set.value() : decoded.value());
        return decoded;
    }

    @Override
    public List<Payload> finalQueries() {
        List<Payload> questions = new ArrayList<>();
        for (int i = 0; i < KEYS; i++) {
            questions.add(RegisterMachine.encode(0, new Get("k" + i)));
        }
        return questions;
    }

    @Override
    public Verdict check(List<Operation<Call, Answer>> history) {
        return new LinearizabilityChecker<>(new RegisterModel()).check(history);
    }

    @Override
    public List<Operation<Call, Answer>> counterexample(List<Operation<Call, Answer>> history) {
        return new LinearizabilityChecker<>(new RegisterModel()).counterexample(history);
    }
}
