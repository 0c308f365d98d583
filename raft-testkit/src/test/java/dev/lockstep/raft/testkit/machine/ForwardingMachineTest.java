package dev.lockstep.raft.testkit.machine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.LogPosition;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.model.QuotaUse;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.ScheduledCommand;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ForwardingMachineTest {
    /** Values that no default method returns. */
    private static final Map<Class<?>, Object> SAMPLES =
            Map.of(
                    Payload.class,
                    Payload.of("payload"),
                    Command.class,
                    new Command(new LogPosition(1, 1), 1, Payload.of("command")),
                    EventSink.class,
                    EventSink.DISCARD,
                    DataInputStream.class,
                    new DataInputStream(InputStream.nullInputStream()),
                    boolean.class,
                    true,
                    OptionalLong.class,
                    OptionalLong.of(7),
                    Map.class,
                    Map.of("keys", new QuotaUse(1, 2)),
                    ScheduledCommand.class,
                    ScheduledCommand.at(1, Payload.of("timer")));

    static Stream<Method> methods() {
        return Stream.of(StateMachine.class.getMethods())
                .filter(method -> !Modifier.isStatic(method.getModifiers()));
    }

    private static Object sample(Class<?> type) {
        if (type == void.class || SAMPLES.containsKey(type)) {
            return SAMPLES.get(type);
        }
        assertThat(type).as("a type without a sample").isInterface();
        return Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) -> method.getName().equals("equals") ? true : null);
    }

    @ParameterizedTest
    @MethodSource("methods")
    void forwardsTheArgumentsAndTheResultOf(Method method) throws ReflectiveOperationException {
        Object[] arguments =
                Stream.of(method.getParameterTypes()).map(ForwardingMachineTest::sample).toArray();
        Object result = sample(method.getReturnType());
        List<Object> received = new ArrayList<>();
        StateMachine target =
                (StateMachine)
                        Proxy.newProxyInstance(
                                StateMachine.class.getClassLoader(),
                                new Class<?>[] {StateMachine.class},
                                (proxy, called, actual) -> {
                                    received.add(called.getName());
                                    received.addAll(
                                            actual == null ? List.of() : Arrays.asList(actual));
                                    return result;
                                });
        StateMachine wrapper =
                new ForwardingMachine() {
                    @Override
                    protected StateMachine delegate() {
                        return target;
                    }
                };

        Object returned = method.invoke(wrapper, arguments);

        assertThat(received).startsWith(method.getName()).containsAll(List.of(arguments));
        assertThat(returned).isEqualTo(result);
    }
}
