package dev.lockstep.raft.spring;

import dev.lockstep.raft.coordination.Coordination;
import dev.lockstep.raft.coordination.HeldLocks;
import dev.lockstep.raft.model.NotDone;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.expression.ExpressionException;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringValueResolver;

/** A {@link WithLock} method that can be guarded, with its parsed attributes. Thread-safe. */
final class LockedMethod {
    private static final Pattern LIFECYCLE =
            Pattern.compile("PostConstruct|PreDestroy|Autowired|Inject|Resource");

    /** Spring looks up the bean of an event listener by name, and so finds the proxy. */
    private static final Pattern CALLBACK = Pattern.compile("Scheduled|(?!.*Event).+Listener");

    private static final String CALLED_DIRECTLY =
            "Spring calls a lifecycle method without the proxy. Do the work in an"
                    + " @EventListener, for example of ApplicationReadyEvent";

    private static final String FINISH_INSIDE =
            ", whose work can outlast the lock. Finish the work in the method and return a plain"
                    + " value, or call withLockAsync on the lock that Coordination.lock returns";

    private final Method method;
    private final List<LockKey> keys = new ArrayList<>();
    private final boolean hasSeveralKeys;
    private final List<Class<?>> staleTypes;
    private final @Nullable Duration waitTime;

    /** The locked methods that this one calls on {@code this}, with its own key. */
    private final Set<LockedMethod> covered = ConcurrentHashMap.newKeySet();

    /** Throws {@link IllegalStateException} if the method of that class cannot be guarded. */
    LockedMethod(Class<?> type, Method method, Method annotated, StringValueResolver placeholders) {
        this.method = method;
        checkInterceptable(type);
        checkSynchronous(type);
        WithLock annotation = Objects.requireNonNull(annotated.getAnnotation(WithLock.class));
        this.hasSeveralKeys = annotation.keys().length > 0;
        if (hasSeveralKeys != annotation.key().isEmpty()) {
            throw unguardable("it must have either key or keys");
        }
        for (String text : hasSeveralKeys ? annotation.keys() : new String[] {annotation.key()}) {
            try {
                keys.add(new LockKey(text, hasSeveralKeys, method, annotated));
            } catch (ExpressionException | IllegalArgumentException e) {
                throw unguardable("its key \"" + text + "\" is invalid: " + e.getMessage());
            }
        }
        this.staleTypes = List.of(annotation.mayBeStale());
        String time = annotation.waitTime();
        try {
            this.waitTime = parseTime(placeholders.resolveStringValue(time));
        } catch (IllegalArgumentException e) {
            throw unguardable("its waitTime \"" + time + "\" is invalid: " + e.getMessage());
        }
    }

    private void checkInterceptable(Class<?> type) {
        int modifiers = method.getModifiers();
        if ((modifiers & (Modifier.PRIVATE | Modifier.STATIC | Modifier.FINAL)) != 0) {
            throw unguardable(
                    "a proxy cannot intercept a private, static or final method. Remove that"
                            + " modifier; in Kotlin, add 'open'");
        }
        if (Proxy.isProxyClass(type)) {
            return;
        }
        if (Modifier.isFinal(type.getModifiers()) || (type.isSealed() && !type.isInterface())) {
            throw unguardable(
                    "a proxy cannot extend the final or sealed class "
                            + type.getName()
                            + ". Remove that modifier; in Kotlin, add 'open'");
        }
        if ((modifiers & (Modifier.PUBLIC | Modifier.PROTECTED)) == 0
                && !method.getDeclaringClass().getPackageName().equals(type.getPackageName())) {
            throw unguardable("it is not visible in " + type.getName() + ". Make it public");
        }
        if (hasAnnotation(LIFECYCLE)
                || Stream.of(InitializingBean.class, DisposableBean.class, AutoCloseable.class)
                        .anyMatch(
                                each ->
                                        each.isAssignableFrom(type)
                                                && ClassUtils.hasMethod(each, method))) {
            throw unguardable(CALLED_DIRECTLY);
        }
    }

    /** Refuses the method if a bean's definition has it initialize or destroy the bean. */
    void checkNotCalledBy(AbstractBeanDefinition definition) {
        Set<String> names = new HashSet<>();
        Stream.of(definition.getInitMethodNames(), definition.getDestroyMethodNames())
                .filter(Objects::nonNull)
                .forEach(each -> names.addAll(Arrays.asList(each)));
        if (names.contains(AbstractBeanDefinition.INFER_METHOD)
                && Modifier.isPublic(method.getModifiers())) {
            names.addAll(Set.of("close", "shutdown"));
        }
        if (method.getParameterCount() == 0 && names.contains(method.getName())) {
            throw unguardable(CALLED_DIRECTLY);
        }
    }

    private void checkSynchronous(Class<?> type) {
        if (Arrays.stream(method.getParameterTypes())
                .map(Class::getName)
                .anyMatch("kotlin.coroutines.Continuation"::equals)) {
            throw unguardable("it is a suspending function" + FINISH_INSIDE);
        }
        ResolvableType result = ResolvableType.forMethodReturnType(method, type);
        if (LazyResults.isLazy(result.toClass())
                || Arrays.stream(result.getGenerics())
                        .anyMatch(element -> LazyResults.isLazy(element.toClass()))) {
            throw unguardable("it returns " + result + FINISH_INSIDE);
        }
    }

    private static @Nullable Duration parseTime(@Nullable String text) {
        if (text == null || text.isBlank()) {
            return null;
        }
        Duration time = DurationStyle.detectAndParse(text.strip());
        if (time.isNegative() || (!time.isZero() && text.strip().matches("\\+?\\d+"))) {
            throw new IllegalArgumentException(
                    "it must have a unit and must not be negative, as in 5s or 500ms");
        }
        return time;
    }

    /** Returns whether a scheduler or a message listener container calls the method. */
    boolean isCallback() {
        return hasAnnotation(CALLBACK);
    }

    private boolean hasAnnotation(Pattern simpleName) {
        return MergedAnnotations.from(method, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY)
                .stream()
                .anyMatch(each -> simpleName.matcher(each.getType().getSimpleName()).matches());
    }

    boolean hasSeveralKeys() {
        return hasSeveralKeys;
    }

    boolean mayBeStale(Object entity) {
        return staleTypes.stream().anyMatch(type -> type.isInstance(entity));
    }

    List<String> keysFor(List<String> slots) {
        return keys.stream().map(key -> key.textFor(slots)).toList();
    }

    void covers(LockedMethod callee) {
        covered.add(callee);
    }

    /** Returns the method of that name whose lock a call of this one holds too, if there is one. */
    @Nullable LockedMethod covered(String name) {
        return covered.stream()
                .filter(each -> each.method.getName().equals(name))
                .findAny()
                .orElse(null);
    }

    LockHold acquire(Coordination coordination, @Nullable Object[] arguments) {
        Set<String> names = new TreeSet<>();
        try {
            keys.forEach(key -> names.addAll(key.evaluate(arguments)));
            Optional<HeldLocks> held =
                    waitTime == null
                            ? Optional.of(coordination.lockAll(names))
                            : coordination.tryLockAll(names, waitTime);
            if (held.isEmpty()) {
                long millis = Objects.requireNonNull(waitTime).toMillis();
                throw notAcquired(names, " within " + millis + " ms", null);
            }
            return new LockHold(
                    held.get(),
                    names.stream().allMatch(name -> coordination.lock(name).getHoldCount() > 1));
        } catch (ExpressionException | IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    this + " did not run, because its key is invalid: " + e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw notAcquired(names, ": its thread was interrupted", e);
        } catch (NotDone e) {
            throw notAcquired(names, ": " + e.getMessage(), e);
        }
    }

    private LockNotAcquiredException notAcquired(
            Set<String> names, String detail, @Nullable Exception cause) {
        String locks = (names.size() == 1 ? "lock " : "all the locks ") + String.join(", ", names);
        return new LockNotAcquiredException(
                this + " did not run, because it did not get " + locks + detail, cause);
    }

    /** Refuses a lazy result that the declared type has concealed. */
    void checkResult(@Nullable Object result) {
        if (result != null && LazyResults.isLazy(result.getClass())) {
            throw unguardable("it has returned " + result.getClass().getName() + FINISH_INSIDE);
        }
    }

    IllegalStateException unguardable(String reason) {
        return new IllegalStateException("@WithLock cannot guard " + this + ", because " + reason);
    }

    @Override
    public String toString() {
        return ClassUtils.getQualifiedMethodName(method);
    }
}
