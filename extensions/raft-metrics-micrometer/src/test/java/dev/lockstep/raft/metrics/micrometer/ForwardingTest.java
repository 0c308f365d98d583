package dev.lockstep.raft.metrics.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.raft.node.ForwardingGroupClient;
import dev.lockstep.raft.node.GroupClient;
import dev.lockstep.raft.node.HistoryPinning;
import dev.lockstep.raft.node.RaftGroup;
import io.micrometer.observation.ObservationRegistry;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ForwardingTest {
    /** These defaults call the wrapper's other methods. */
    private static final Set<String> DERIVED =
            Set.of(
                    "typed/1",
                    "events/1",
                    "read/1",
                    "renewingSession/0",
                    "subscribe/3",
                    "subscribe/4",
                    "subscribeFromNow/2");

    private final RaftGroup reporting =
            (RaftGroup)
                    Proxy.newProxyInstance(
                            getClass().getClassLoader(),
                            new Class<?>[] {RaftGroup.class},
                            (proxy, method, arguments) -> {
                                throw new IllegalStateException("reached " + key(method));
                            });

    private static final class Plain extends ForwardingGroupClient {
        Plain(GroupClient group) {
            super(group);
        }

        @Override
        protected GroupClient wrap(GroupClient view) {
            return new Plain(view);
        }
    }

    @Test
    void baseClassForwardsEveryMethod() {
        assertForwards(GroupClient.class, new Plain(reporting), Set.of());
    }

    @Test
    void tracedGroupForwardsEveryMethodOfALocalGroup() {
        assertForwards(
                RaftGroup.class,
                new TracedRaftGroup(reporting, MicrometerTracing.of(ObservationRegistry.NOOP)),
                Set.of("propose/1"));
    }

    @Test
    void pinnedViewIsWrappedAgain() {
        GroupClient remote =
                (GroupClient)
                        Proxy.newProxyInstance(
                                getClass().getClassLoader(),
                                new Class<?>[] {GroupClient.class, HistoryPinning.class},
                                (proxy, method, arguments) -> reporting);
        GroupClient pinned = new Plain(remote).pinned();
        assertThat(pinned).isInstanceOf(Plain.class);
        assertThatThrownBy(pinned::history).hasMessage("reached history/0");
    }

    private static void assertForwards(Class<?> type, Object wrapper, Set<String> traced) {
        for (Method method : type.getDeclaredMethods()) {
            if (!method.isSynthetic()
                    && !DERIVED.contains(key(method))
                    && !traced.contains(key(method))) {
                Object[] arguments =
                        Arrays.stream(method.getParameterTypes())
                                .map(parameter -> parameter.isPrimitive() ? 0 : null)
                                .toArray();
                assertThatThrownBy(() -> method.invoke(wrapper, arguments), key(method))
                        .hasRootCauseMessage("reached " + key(method));
            }
        }
    }

    private static String key(Method method) {
        return method.getName() + "/" + method.getParameterCount();
    }
}
