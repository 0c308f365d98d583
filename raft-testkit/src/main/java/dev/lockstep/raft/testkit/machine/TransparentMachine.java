package dev.lockstep.raft.testkit.machine;

import dev.lockstep.raft.runtime.request.KeepAliveMachine;
import dev.lockstep.raft.spi.CheckpointStateMachine;
import dev.lockstep.raft.spi.DurableStateMachine;
import dev.lockstep.raft.spi.ForwardingStateMachine;
import dev.lockstep.raft.spi.LazyResults;
import dev.lockstep.raft.spi.StateMachine;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;

/**
 * A wrapper that also forwards the optional interfaces, by which a host chooses how it runs a state
 * machine. Give a host the {@link #view}, never the wrapper itself.
 */
public abstract class TransparentMachine extends ForwardingStateMachine
        implements CheckpointStateMachine, KeepAliveMachine {
    static final List<Class<?>> INTERFACES =
            List.of(
                    StateMachine.class,
                    DurableStateMachine.class,
                    CheckpointStateMachine.class,
                    LazyResults.class,
                    KeepAliveMachine.class);

    protected TransparentMachine(StateMachine machine) {
        super(machine);
    }

    /** Returns this wrapper with only the interfaces that the wrapped state machine has. */
    @SuppressWarnings("ReferenceEquality") // the very same object is meant
    public final StateMachine view() {
        return (StateMachine)
                Proxy.newProxyInstance(
                        StateMachine.class.getClassLoader(),
                        INTERFACES.stream()
                                .filter(type -> type.isInstance(delegate()))
                                .toArray(Class<?>[]::new),
                        (proxy, method, arguments) -> {
                            if (method.getName().equals("equals")) {
                                return proxy == arguments[0];
                            }
                            try {
                                return method.invoke(this, arguments);
                            } catch (InvocationTargetException e) {
                                throw e.getTargetException();
                            }
                        });
    }
}
