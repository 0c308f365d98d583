package dev.lockstep.examples.kv.value;

import dev.lockstep.raft.model.Payload;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An 80-bit floating-point number, the {@code long double} of Redis on x86-64. Its value is {@code
 * significand * 2^exponent}; integer arithmetic makes results equal on all platforms.
 */
public final class ExtendedFloat {
    public static final ExtendedFloat ZERO = new ExtendedFloat(BigInteger.ZERO, 0);

    private static final int PRECISION_BITS = 64;
    private static final int MIN_EXPONENT = -16445;
    private static final int OVERFLOW_EXPONENT = 16384;
    private static final int MAX_TEXT_BYTES = 5119;
    private static final int DECIMAL_PLACES = 17;
    private static final BigInteger FIVE = BigInteger.valueOf(5);
    private static final ExtendedFloat INFINITE =
            new ExtendedFloat(BigInteger.ONE, OVERFLOW_EXPONENT);
    private static final Pattern INFINITY = Pattern.compile("(?i)[+-]?inf(inity)?");
    private static final Pattern DECIMAL =
            Pattern.compile("(?i)([+-]?)(\\d*+)\\.?(\\d*+)(?:e([+-]?\\d++))?");
    private static final Pattern HEXADECIMAL =
            Pattern.compile("(?i)([+-]?)0x([\\da-f]*+)\\.?([\\da-f]*+)(?:p([+-]?\\d++))?");

    private final BigInteger significand;
    private final int exponent;

    private ExtendedFloat(BigInteger significand, int exponent) {
        this.significand = significand;
        this.exponent = exponent;
    }

    /** Parses C syntax. Returns null for malformed text, NaN, overflow and underflow to zero. */
    public static @Nullable ExtendedFloat parse(Payload bytes) {
        if (bytes.size() > MAX_TEXT_BYTES) {
            return null;
        }
        String text = bytes.asString();
        Matcher decimal = DECIMAL.matcher(text);
        if (decimal.matches()) {
            return fromParts(decimal, false);
        }
        Matcher hexadecimal = HEXADECIMAL.matcher(text);
        if (hexadecimal.matches()) {
            return fromParts(hexadecimal, true);
        }
        return INFINITY.matcher(text).matches() ? INFINITE : null;
    }

    private static @Nullable ExtendedFloat fromParts(Matcher parts, boolean hex) {
        String fraction = parts.group(3);
        String digits = parts.group(2) + fraction;
        if (digits.isEmpty()) {
            return null;
        }
        BigInteger number = new BigInteger(parts.group(1) + digits, hex ? 16 : 10);
        if (number.signum() == 0) {
            return ZERO;
        }
        BigInteger power =
                parts.group(4) == null ? BigInteger.ZERO : new BigInteger(parts.group(4));
        if (power.bitLength() > (hex ? 16 : 14)) {
            return null; // out of range whatever the digits are, and expensive to compute
        }
        ExtendedFloat value =
                hex
                        ? round(number, power.intValue() - 4 * fraction.length())
                        : fromDecimal(number, power.intValue() - fraction.length());
        return value.isFinite() && value.significand.signum() != 0 ? value : null;
    }

    private static ExtendedFloat fromDecimal(BigInteger number, int power) {
        if (power >= 0) {
            return round(number.multiply(FIVE.pow(power)), power);
        }
        BigInteger divisor = FIVE.pow(-power);
        int shift = divisor.bitLength() + PRECISION_BITS + 2;
        BigInteger[] division = number.shiftLeft(shift).divideAndRemainder(divisor);
        // An extra low bit records a remainder, so that an inexact quotient is never a tie.
        BigInteger sticky = BigInteger.valueOf(division[1].signum());
        return round(division[0].shiftLeft(1).add(sticky), power - shift - 1);
    }

    /** Rounds to the nearest representable number, with ties to even. */
    private static ExtendedFloat round(BigInteger number, int exponent) {
        BigInteger magnitude = number.abs();
        int excess = Math.max(magnitude.bitLength() - PRECISION_BITS, MIN_EXPONENT - exponent);
        if (excess <= 0) {
            return new ExtendedFloat(number, exponent);
        }
        BigInteger kept = magnitude.shiftRight(excess);
        if (magnitude.testBit(excess - 1)
                && (kept.testBit(0) || magnitude.getLowestSetBit() < excess - 1)) {
            kept = kept.add(BigInteger.ONE);
        }
        return new ExtendedFloat(number.signum() < 0 ? kept.negate() : kept, exponent + excess);
    }

    public boolean isFinite() {
        return significand.abs().bitLength() + exponent <= OVERFLOW_EXPONENT;
    }

    public ExtendedFloat plus(ExtendedFloat other) {
        if (!isFinite() || !other.isFinite()) {
            return INFINITE;
        }
        int common = Math.min(exponent, other.exponent);
        BigInteger left = significand.shiftLeft(exponent - common);
        BigInteger right = other.significand.shiftLeft(other.exponent - common);
        return round(left.add(right), common);
    }

    /** Formats a finite number with at most 17 decimal places and no exponent. */
    public String format() {
        if (exponent >= 0) {
            return significand.shiftLeft(exponent).toString();
        }
        BigDecimal divisor = new BigDecimal(BigInteger.ONE.shiftLeft(-exponent));
        return new BigDecimal(significand)
                .divide(divisor, DECIMAL_PLACES, RoundingMode.HALF_EVEN)
                .stripTrailingZeros()
                .toPlainString();
    }
}
