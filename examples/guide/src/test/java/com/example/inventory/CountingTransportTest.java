package com.example.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.spi.Transport;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;

class CountingTransportTest {
    @Test
    void everyMethodIsForwarded() throws ReflectiveOperationException {
        Map<Class<?>, Object> results = Map.of(boolean.class, true, long.class, 1L);
        List<Method> forwarded = new ArrayList<>();
        Object delegate =
                Proxy.newProxyInstance(
                        Transport.class.getClassLoader(),
                        new Class<?>[] {Transport.class},
                        (self, method, args) -> {
                            forwarded.add(method);
                            return results.get(method.getReturnType());
                        });
        Transport wrapper = new CountingTransport((Transport) delegate, new LongAdder());

        for (Method method : Transport.class.getMethods()) {
            method.invoke(wrapper, new Object[method.getParameterCount()]);
        }

        assertThat(forwarded).containsExactlyInAnyOrder(Transport.class.getMethods());
    }
}
