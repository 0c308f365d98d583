package dev.lockstep.raft.runtime.loop;

import dev.lockstep.raft.model.Fault;
import dev.lockstep.raft.model.NotDone;
import dev.lockstep.raft.model.OutcomeUnknown;

/** The error that stopped a host, in the forms in which the application receives it. */
public record HostFailure(Fault fault, Throwable cause) {
    static HostFailure of(Throwable cause) {
        // Not the + operator: it is linked on first use, and a full heap can break that for good.
        StringBuilder message =
                new StringBuilder("this host has stopped, because its work was interrupted by ")
                        .append(Throwables.text(cause))
                        .append(". Acknowledged writes are safe. Restart the host");
        if (cause instanceof OutOfMemoryError) {
            message.append(
                    ". If this recurs, find what uses the memory, or raise the limit that was"
                            + " reached (-Xmx, -XX:MaxDirectMemorySize or the thread limit)");
        } else if (cause instanceof LinkageError) {
            message.append(" in a new process, and check the class path");
        }
        return new HostFailure(new Fault(Fault.Code.JVM_ERROR, message.toString()), cause);
    }

    /** Returns the exception for a call that cannot have had an effect. */
    public NotDone notDone() {
        NotDone failure = new NotDone(NotDone.Reason.HALTED, explain("nothing was done"));
        failure.initCause(cause);
        return failure;
    }

    /** Returns the exception for a call that may have had an effect. */
    public OutcomeUnknown unknown() {
        OutcomeUnknown failure = new OutcomeUnknown(explain("the outcome is unknown"));
        failure.initCause(cause);
        return failure;
    }

    private String explain(String outcome) {
        return String.join(": ", outcome, fault.code().name(), fault.message());
    }
}
