package dev.lockstep.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.util.List;
import java.util.concurrent.Executor;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;

class CallsOnThisTest {
    record Order(long number, String item) {}

    static class Shop {
        @WithLock(key = "'stock/' + #p0")
        public void sell(String item) {}
    }

    static class WithOneOfItsKeys extends Shop {
        @WithLock(keys = {"'stock/' + #p0", "'stock/' + #p1"})
        public void swap(String returned, String sold) {
            sell(sold);
        }
    }

    static class WithAFurtherKey extends WithOneOfItsKeys {
        @WithLock(key = "'stock/' + #p0")
        public void exchange(String returned, String sold) {
            swap(returned, sold);
        }
    }

    static class InALoop extends Shop {
        public void all(List<String> items) {
            for (String item : items) {
                sell(item.isEmpty() || item.length() * 2L > 9.0 ? "other" : item);
            }
        }
    }

    static class ByReference extends Shop {
        public void all(List<String> items) {
            items.forEach(this::sell);
        }
    }

    static class InAnInnerClass extends Shop {
        public void later(Executor executor) {
            executor.execute(
                    new Runnable() {
                        @Override
                        public void run() {
                            sell("apple");
                        }
                    });
        }
    }

    static class BesideAProxy extends Shop {
        Shop self;

        public void both() {
            self.sell("apple");
            helper();
        }

        private void helper() {
            sell("pear");
        }
    }

    static class WithAnotherArgument extends Shop {
        @WithLock(key = "'stock/' + #p0")
        public void swap(String item, String other) {
            sell(other);
        }
    }

    static class WithAChangedArgument extends Shop {
        @WithLock(key = "'stock/' + #p0")
        public void stripped(String item) {
            item = item.strip();
            sell(item);
        }
    }

    static class Bank {
        @WithLock(key = "'account/' + #p0")
        public void charge(long account) {}
    }

    static class WithAComputedNumber extends Bank {
        @WithLock(key = "'account/' + #p0")
        public void chargeNext(long account) {
            charge(account + 1);
        }
    }

    static class WithTheSameNumber extends Bank {
        @WithLock(key = "'account/' + #p0")
        public void widened(int account) {
            charge(account);
        }

        @WithLock(key = "'account/' + #p0")
        public void unboxed(Long account) {
            charge(account);
        }
    }

    interface Till<T> {
        void charge(T item);

        default void chargeTwice(T item) {
            charge(item);
        }
    }

    static class InADefaultMethod implements Till<String> {
        @Override
        @WithLock(key = "#p0")
        public void charge(String item) {}
    }

    interface SpecialTill extends Till<String> {}

    static class InAnInheritedDefaultMethod implements SpecialTill {
        @Override
        @WithLock(key = "#p0")
        public void charge(String item) {}
    }

    static class ThroughAVariable extends Shop {
        public void one() {
            Shop same = this;
            same.sell("apple");
        }
    }

    static class OnOthers extends Shop {
        OnOthers self;

        public void all(List<Shop> shops) {
            self.sell("apple");
            shops.get(0).sell("apple");
            shops.forEach(shop -> shop.sell(toString()));
            (self != null ? self : this).sell("apple");
        }
    }

    static class WithTheSameKey extends Shop {
        @WithLock(key = "'stock/'+#a1")
        public void many(long count, String item, List<String> buyers) {
            sell(item);
            buyers.forEach(buyer -> helper(item));
        }

        private void helper(String name) {
            sell(name);
        }

        @WithLock(key = "'stock/' + #p0.item")
        public void order(Order order) {
            String item = order.item();
            sell(item);
        }

        @WithLock(key = "'stock/apple'")
        public void apple() {
            sell("apple");
        }
    }

    static class Overriding extends ByReference {
        @Override
        public void sell(String item) {
            super.sell(item.strip());
        }

        @Override
        public void all(List<String> items) {}
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                InALoop.class,
                WithAFurtherKey.class,
                ByReference.class,
                InAnInnerClass.class,
                BesideAProxy.class,
                WithAnotherArgument.class,
                WithAChangedArgument.class,
                WithAComputedNumber.class,
                InADefaultMethod.class,
                InAnInheritedDefaultMethod.class,
                ThroughAVariable.class
            })
    void callWithoutTheLockIsRefused(Class<?> bean) {
        assertThat(failureOf(bean)).hasMessageContaining("calls it on 'this'");
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                OnOthers.class,
                WithTheSameKey.class,
                WithOneOfItsKeys.class,
                WithTheSameNumber.class,
                Overriding.class
            })
    void harmlessCallIsAccepted(Class<?> bean) {
        assertThat(failureOf(bean)).hasMessageContaining("there is no Coordination bean");
    }

    /** {@link CallSites} asserts that all paths to a label have the same stack. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "java.math.BigInteger",
                "java.math.BigDecimal",
                "java.lang.Math",
                "java.util.Arrays",
                "java.util.DualPivotQuicksort",
                "java.util.concurrent.ConcurrentHashMap",
                "java.util.concurrent.ForkJoinPool",
                "java.util.Formatter$FormatSpecifier"
            })
    void stackIsFollowedThroughAnyCode(String name) throws IOException {
        try (InputStream in =
                ClassLoader.getSystemResourceAsStream(name.replace('.', '/') + ".class")) {
            assertThat(ClassFile.of().parse(in.readAllBytes()).methods())
                    .flatMap(method -> method.code().map(CallSites::in).orElse(List.of()))
                    .isNotEmpty();
        }
    }

    private static Throwable failureOf(Class<?> bean) {
        WithLockPostProcessor processor = new WithLockPostProcessor();
        processor.setBeanFactory(new DefaultListableBeanFactory());
        return catchThrowable(
                () ->
                        processor.postProcessAfterInitialization(
                                BeanUtils.instantiateClass(bean), "bean"));
    }
}
