package dev.lockstep.raft.spring;

import java.lang.reflect.Method;
import java.math.BigInteger;
import java.time.temporal.Temporal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.Type;
import org.springframework.core.DefaultParameterNameDiscoverer;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.expression.TypeConverter;
import org.springframework.expression.TypedValue;
import org.springframework.expression.spel.ExpressionState;
import org.springframework.expression.spel.SpelCompilerMode;
import org.springframework.expression.spel.SpelNode;
import org.springframework.expression.spel.SpelParserConfiguration;
import org.springframework.expression.spel.ast.BeanReference;
import org.springframework.expression.spel.ast.CompoundExpression;
import org.springframework.expression.spel.ast.FunctionReference;
import org.springframework.expression.spel.ast.MethodReference;
import org.springframework.expression.spel.ast.OpPlus;
import org.springframework.expression.spel.ast.Projection;
import org.springframework.expression.spel.ast.PropertyOrFieldReference;
import org.springframework.expression.spel.ast.Selection;
import org.springframework.expression.spel.ast.VariableReference;
import org.springframework.expression.spel.standard.SpelExpression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.expression.spel.support.StandardTypeConverter;
import org.springframework.expression.spel.support.StandardTypeLocator;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;

/**
 * An expression of {@link WithLock#key} or {@link WithLock#keys}. Thread-safe.
 *
 * <p>SpEL reads an unknown variable as null, and appends any object to a string. Equal arguments
 * could then get different locks, and all others the same one, so this class refuses both.
 */
final class LockKey {
    /** The types whose text is the same in every process. */
    private static final List<Class<?>> STABLE =
            List.of(
                    CharSequence.class,
                    Character.class,
                    Boolean.class,
                    Byte.class,
                    Short.class,
                    Integer.class,
                    Long.class,
                    BigInteger.class,
                    Enum.class,
                    UUID.class,
                    Temporal.class);

    /** A compiled expression would bypass the converter. */
    @SuppressWarnings("deprecation") // Spring Framework 6 lacks the replacement
    private static final SpelExpressionParser PARSER =
            new SpelExpressionParser(new SpelParserConfiguration(SpelCompilerMode.OFF, null));

    /** A text, a variable, a property or getter, or white space. */
    private static final Pattern TOKEN =
            Pattern.compile("'[^']*'|#(\\w+)|\\.(\\w+)(?:\\(\\))?|\\s+");

    private static final TypeConverter CONVERTER = new StableText();

    private final Map<String, Integer> positions = new HashMap<>();
    private final Method method;
    private final String text;
    private final boolean allowsSeveral;
    private final SpelExpression expression;

    /**
     * Parses and checks an expression.
     *
     * @param annotated the method itself, or the one that it inherits the annotation from
     */
    LockKey(String text, boolean allowsSeveral, Method method, Method annotated) {
        this.allowsSeveral = allowsSeveral;
        this.method = method;
        this.text = text;
        for (int i = 0; i < method.getParameterCount(); i++) {
            positions.put("p" + i, i);
            positions.put("a" + i, i);
        }
        for (Method each : List.of(method, annotated)) {
            String[] names = new DefaultParameterNameDiscoverer().getParameterNames(each);
            for (int i = 0; names != null && i < names.length; i++) {
                positions.put(names[i], i);
            }
        }
        this.expression = PARSER.parseRaw(text);
        checkReferences(expression.getAST(), false, false);
        partsOf(expression.getAST()).forEach(this::checkType);
    }

    /**
     * Returns a form of the expression in which to compare it with others.
     *
     * @param slots the origins of the method's local variables, as in {@link CallSites}
     */
    String textFor(List<String> slots) {
        return TOKEN.matcher(text)
                .replaceAll(
                        token ->
                                Matcher.quoteReplacement(
                                        token.group(1) != null
                                                ? originOf(token.group(1), slots)
                                                : token.group(2) != null
                                                        ? "." + CallSites.property(token.group(2))
                                                        : token.group().strip()))
                .replace("'+'", "");
    }

    private String originOf(String variable, List<String> slots) {
        Integer position = positions.get(variable);
        if (position == null) {
            return "#" + variable;
        }
        int slot =
                1
                        + Arrays.stream(Type.getArgumentTypes(method))
                                .limit(position)
                                .mapToInt(Type::getSize)
                                .sum();
        return slot < slots.size() ? slots.get(slot) : CallSites.UNKNOWN;
    }

    /**
     * Checks that the expression refers only to arguments.
     *
     * @param afterDot whether the node applies to the value before it
     * @param inElement whether the node is within a selection or projection
     */
    private void checkReferences(SpelNode node, boolean afterDot, boolean inElement) {
        String text = node.toStringAST();
        if (node instanceof VariableReference
                && !positions.containsKey(text.substring(1))
                && !(inElement && text.equals("#this"))) {
            throw new IllegalArgumentException(
                    text
                            + " is not a known parameter. Correct the name, compile with -parameters,"
                            + " or refer to the parameter by position, as in #p0");
        }
        boolean isMember =
                node instanceof PropertyOrFieldReference || node instanceof MethodReference;
        if ((isMember && !afterDot && !inElement)
                || node instanceof BeanReference
                || node instanceof FunctionReference) {
            throw new IllegalArgumentException(
                    text
                            + " is neither text nor an argument. Put text in single quotes and #"
                            + " before a parameter, as in 'stock/' + #item");
        }
        for (int i = 0; i < node.getChildCount(); i++) {
            checkReferences(
                    node.getChild(i),
                    node instanceof CompoundExpression && i > 0,
                    inElement || node instanceof Selection || node instanceof Projection);
        }
    }

    private static List<SpelNode> partsOf(SpelNode node) {
        if (!(node instanceof OpPlus)) {
            return List.of(node);
        }
        List<SpelNode> parts = new ArrayList<>();
        for (int i = 0; i < node.getChildCount(); i++) {
            parts.addAll(partsOf(node.getChild(i)));
        }
        return parts;
    }

    /** Refuses an argument that goes into the name as it is, if no value of its type is stable. */
    private void checkType(SpelNode node) {
        if (node instanceof VariableReference) {
            Integer position = positions.get(node.toStringAST().substring(1));
            Class<?> type = position == null ? Object.class : method.getParameterTypes()[position];
            boolean isSeveral = type.isArray() || Collection.class.isAssignableFrom(type);
            if (!type.isInterface()
                    && !(isSeveral && allowsSeveral && node.equals(expression.getAST()))
                    && STABLE.stream().noneMatch(type::isAssignableFrom)) {
                checkStable(ClassUtils.resolvePrimitiveIfNecessary(type));
            }
        }
    }

    private static void checkStable(Class<?> type) {
        if (STABLE.stream().noneMatch(stable -> stable.isAssignableFrom(type))) {
            throw new IllegalArgumentException(
                    "the text of a "
                            + type.getTypeName()
                            + " may differ between equal values. Use a property that identifies it,"
                            + " as in #order.id");
        }
    }

    List<String> evaluate(@Nullable Object[] arguments) {
        var context = new StandardEvaluationContext();
        context.setTypeConverter(CONVERTER);
        context.setTypeLocator(
                new StandardTypeLocator(method.getDeclaringClass().getClassLoader()));
        positions.forEach((name, position) -> context.setVariable(name, arguments[position]));
        checkNoPartIsNull(expression.getAST(), new ExpressionState(context));
        Object value = expression.getValue(context);
        return allowsSeveral
                ? elementsOf(value).stream().map(LockKey::text).toList()
                : List.of(text(value));
    }

    /** SpEL appends "null" without asking the converter, also to the names of a projection. */
    private static void checkNoPartIsNull(SpelNode name, ExpressionState state) {
        for (SpelNode part : partsOf(name)) {
            if (part.getValue(state) == null) {
                throw new IllegalArgumentException(part.toStringAST() + " is null");
            }
        }
        int last = name.getChildCount() - 1;
        if (name instanceof CompoundExpression && name.getChild(last) instanceof Projection each) {
            for (int i = 0; i < last; i++) {
                state.pushActiveContextObject(name.getChild(i).getTypedValue(state));
            }
            for (Object element : elementsOf(state.getActiveContextObject().getValue())) {
                state.pushActiveContextObject(new TypedValue(element));
                state.enterScope();
                checkNoPartIsNull(each.getChild(0), state);
            }
        }
    }

    /** Returns the elements of a collection, array or map, or else the value itself. */
    private static Collection<?> elementsOf(@Nullable Object value) {
        return switch (value) {
            case Collection<?> several -> several;
            case Map<?, ?> map -> map.entrySet();
            case Object array when array.getClass().isArray() ->
                    Arrays.asList(ObjectUtils.toObjectArray(array));
            case null, default -> Collections.singleton(value);
        };
    }

    private static String text(@Nullable Object value) {
        if (value == null) {
            throw new IllegalArgumentException("a part of it is null");
        }
        checkStable(value.getClass());
        return value instanceof Enum<?> constant ? constant.name() : value.toString();
    }

    /** Converts each value that the expression appends to a string. */
    private static final class StableText implements TypeConverter {
        private final TypeConverter standard = new StandardTypeConverter();

        @Override
        public boolean canConvert(@Nullable TypeDescriptor from, TypeDescriptor to) {
            return to.getType() == String.class || standard.canConvert(from, to);
        }

        @Override
        public @Nullable Object convertValue(
                @Nullable Object value, @Nullable TypeDescriptor from, TypeDescriptor to) {
            return to.getType() == String.class
                    ? text(value)
                    : standard.convertValue(value, from, to);
        }
    }
}
