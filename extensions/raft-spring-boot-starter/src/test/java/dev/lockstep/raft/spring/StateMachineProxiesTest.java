package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.node.Codecs;
import dev.lockstep.raft.node.TypedStateMachine;
import dev.lockstep.raft.spi.Command;
import dev.lockstep.raft.spi.EventSink;
import dev.lockstep.raft.spi.SnapshotSource;
import dev.lockstep.raft.spi.StateMachine;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.framework.autoproxy.BeanNameAutoProxyCreator;
import org.springframework.aop.target.HotSwappableTargetSource;
import org.springframework.aop.target.SimpleBeanTargetSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;

class StateMachineProxiesTest {
    private static final Codec<Long> NUMBER = Codec.of(Payload::of, Payload::asLong);
    private static final Codecs<Long, Long, Long> CODECS = new Codecs<>(NUMBER, NUMBER, NUMBER);

    private final Sum sum = new Sum();

    private static StateMachine resolve(Object bean) {
        return StateMachineProxies.resolve(Map.of("sum", (StateMachine) bean)).get("sum");
    }

    private static ProxyFactory classProxy(Object target) {
        ProxyFactory factory = new ProxyFactory(target);
        factory.setProxyTargetClass(true);
        return factory;
    }

    @Test
    void advisedTypedMachineServesRequests(@TempDir Path directory) {
        BeanNameAutoProxyCreator proxies = new BeanNameAutoProxyCreator();
        proxies.setBeanNames("sum");
        proxies.setProxyTargetClass(true);
        Applications.in(directory)
                .withPropertyValues("lockstep.coordination.enabled=false")
                .withBean(BeanNameAutoProxyCreator.class, () -> proxies)
                .withBean("sum", Sum.class)
                .run(
                        context -> {
                            assertThat(context.getBean("sum").getClass()).isNotEqualTo(Sum.class);
                            var group = context.getBean(RaftGroups.class).get("sum").typed(CODECS);
                            assertThat(group.propose(5L).join()).isEqualTo(5);
                        });
    }

    @Test
    void proxyThatForwardsEveryCallStays() {
        Object byInterface = new ProxyFactory(sum).getProxy();
        assertThat(resolve(byInterface)).isSameAs(byInterface);
        Object byClass = classProxy(new Plain()).getProxy();
        assertThat(resolve(byClass)).isSameAs(byClass);
    }

    @Test
    void nestedProxiesAreBypassed() {
        ProxyFactory outer = new ProxyFactory();
        outer.setTarget(classProxy(sum).getProxy());
        outer.setInterfaces(TypedStateMachine.class.getInterfaces());
        assertThat(resolve(outer.getProxy())).isSameAs(sum);
        assertThat(resolve(classProxy(classProxy(sum).getProxy()).getProxy())).isSameAs(sum);
    }

    @Test
    void proxyThatHidesAnInterfaceIsBypassed() {
        ProxyFactory factory = new ProxyFactory(new Class<?>[] {StateMachine.class});
        factory.setTarget(sum);
        assertThat(resolve(factory.getProxy())).isSameAs(sum);
    }

    @Test
    void replaceableTargetIsPinned() {
        Plain plain = new Plain();
        assertThat(
                        resolve(
                                ProxyFactory.getProxy(
                                        StateMachine.class, new HotSwappableTargetSource(plain))))
                .isSameAs(plain);
    }

    @Test
    void proxyWithoutOneUsableTargetIsRefused() {
        ProxyFactory opaque = classProxy(sum);
        opaque.setOpaque(true);
        assertThatIllegalStateException()
                .isThrownBy(() -> resolve(opaque.getProxy()))
                .withMessageContainingAll("'sum' is a proxy", "final methods");

        RootBeanDefinition prototype = new RootBeanDefinition(Plain.class);
        prototype.setScope("prototype");
        DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
        beans.registerBeanDefinition("target", prototype);
        SimpleBeanTargetSource source = new SimpleBeanTargetSource();
        source.setTargetBeanName("target");
        source.setBeanFactory(beans);
        assertThatIllegalStateException()
                .isThrownBy(() -> resolve(ProxyFactory.getProxy(StateMachine.class, source)))
                .withMessageContaining("several objects");
    }

    static class Plain implements StateMachine {
        @Override
        public Payload apply(Command command) {
            return command.payload();
        }

        @Override
        public Payload query(Payload query) {
            return query;
        }

        @Override
        public SnapshotSource snapshot() {
            return out -> {};
        }

        @Override
        public void restore(DataInputStream in) {}
    }

    static class Sum extends TypedStateMachine<Long, Long, Long> {
        private long total;

        Sum() {
            super(CODECS);
        }

        @Override
        protected Long apply(Long amount, Command entry, EventSink events) {
            total += amount;
            return total;
        }

        @Override
        protected Long read(Long unused) {
            return total;
        }

        @Override
        public SnapshotSource snapshot() {
            long frozen = total;
            return out -> out.writeLong(frozen);
        }

        @Override
        public void restore(DataInputStream in) throws IOException {
            total = in.readLong();
        }
    }
}
