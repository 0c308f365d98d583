package dev.lockstep.raft.testkit.safety;

import dev.lockstep.raft.model.NodeId;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.testkit.diagnosis.Output;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Every command that any replica has applied, and its result, by index. */
final class AppliedCommands {
    private @Nullable Command[] commands = new Command[1024];
    private @Nullable Output[] answers = new Output[1024];
    private long last;

    /** Returns the index of the last command, or 0 if there is none. */
    long last() {
        return last;
    }

    @Nullable Command at(long index) {
        return index < commands.length ? commands[(int) index] : null;
    }

    void put(Command command) {
        long index = command.position().index();
        if (index >= commands.length) {
            int length = (int) Math.max(index + 1, 2L * commands.length);
            commands = Arrays.copyOf(commands, length);
            answers = Arrays.copyOf(answers, length);
        }
        commands[(int) index] = command;
        last = Math.max(last, index);
    }

    @Nullable Payload answer(long index) {
        Output known = index < answers.length ? answers[(int) index] : null;
        return known == null ? null : known.result();
    }

    /** Records a result unless the index has one, and returns the recorded result. */
    Output answer(long index, Output answer) {
        Output known = answers[(int) index];
        if (known == null) {
            answers[(int) index] = answer;
            return answer;
        }
        return known;
    }

    /** Returns the first command strictly between two indices. */
    private @Nullable Command firstBetween(long after, long before) {
        for (long index = after + 1; index < before; index++) {
            Command command = at(index);
            if (command != null) {
                return command;
            }
        }
        return null;
    }

    @Nullable Command lastBefore(long index) {
        for (long before = Math.min(index - 1, last); before > 0; before--) {
            Command command = at(before);
            if (command != null) {
                return command;
            }
        }
        return null;
    }

    List<Command> all() {
        List<Command> all = new ArrayList<>();
        for (int i = 0; i <= last; i++) {
            Command command = commands[i];
            if (command != null) {
                all.add(command);
            }
        }
        return all;
    }

    /**
     * Returns the violation if a replica applies {@code next} directly after index {@code before},
     * or null. A new command must not have a lower term or timestamp than its predecessor.
     */
    @Nullable String breach(NodeId node, long before, Command next) {
        long index = next.position().index();
        Command known = at(index);
        if (known != null && !known.equals(next)) {
            return "index " + index + " is " + known + " elsewhere and " + next + " on " + node;
        }
        Command skipped = firstBetween(before, index);
        if (skipped != null) {
            return node + " went from " + before + " to " + index + " and skipped " + skipped;
        }
        Command previous = known == null ? lastBefore(index) : null;
        if (previous != null
                && (previous.position().term() > next.position().term()
                        || previous.timestampMillis() > next.timestampMillis())) {
            return next + " has a lower term or timestamp than its predecessor " + previous;
        }
        return null;
    }

    /** Returns the last applied command that was not written to the disk, or null. */
    @Nullable Command lastMissingFrom(ReplicaRecord disk) {
        for (long index = last; index > 0; index--) {
            Command command = at(index);
            if (command != null && !disk.holds(command.position())) {
                return command;
            }
        }
        return null;
    }

    /** Returns the violation if the disk truncates its log from the index, or null. */
    @Nullable String dropping(ReplicaRecord disk, long from) {
        for (long index = from; index <= Math.min(disk.last(), last); index++) {
            Command command = at(index);
            if (command != null && disk.holds(command.position())) {
                return "drops " + command + ", which was applied";
            }
        }
        return null;
    }
}
