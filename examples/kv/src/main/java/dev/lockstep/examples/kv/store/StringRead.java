package dev.lockstep.examples.kv.store;

import dev.lockstep.examples.kv.value.CommonSubsequence;
import dev.lockstep.examples.kv.value.Ranges;
import java.util.List;
import java.util.function.Function;

/** Reads of parts of values. A missing key counts as an empty string. */
public sealed interface StringRead extends Read {
    @Override
    default int version() {
        return 2;
    }

    private static Reply compare(
            ReadView view, Key first, Key second, Function<CommonSubsequence, Reply> format) {
        return CommonSubsequence.longest(view.valueOrEmpty(first), view.valueOrEmpty(second))
                .map(format)
                .orElse(
                        Reply.failure(
                                "ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len"));
    }

    /** GETRANGE and SUBSTR. */
    record GetRange(Key key, long start, long end) implements StringRead {

        static GetRange read(WireReader in) {
            return new GetRange(in.readKey(), in.readLong(), in.readLong());
        }

        @Override
        public OperationCode code() {
            return OperationCode.GET_RANGE;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes()).putLong(start).putLong(end);
        }

        @Override
        public Reply answer(ReadView view) {
            return new Reply.Bulk(Ranges.slice(view.valueOrEmpty(key), start, end));
        }
    }

    /** GETBIT. */
    record GetBit(Key key, long offset) implements StringRead {

        static GetBit read(WireReader in) {
            return new GetBit(in.readKey(), in.readLong());
        }

        @Override
        public OperationCode code() {
            return OperationCode.GET_BIT;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes()).putLong(offset);
        }

        @Override
        public Reply answer(ReadView view) {
            return Reply.of(Ranges.bit(view.valueOrEmpty(key), offset));
        }
    }

    /** BITCOUNT. */
    record CountBits(Key key, long start, long end, boolean bitIndexes) implements StringRead {

        static CountBits read(WireReader in) {
            return new CountBits(in.readKey(), in.readLong(), in.readLong(), in.readBoolean());
        }

        @Override
        public OperationCode code() {
            return OperationCode.COUNT_BITS;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(key.bytes()).putLong(start).putLong(end).putBoolean(bitIndexes);
        }

        @Override
        public Reply answer(ReadView view) {
            return Reply.of(Ranges.countBits(view.valueOrEmpty(key), start, end, bitIndexes));
        }
    }

    /** LCS without IDX. */
    record Lcs(Key first, Key second, boolean lengthOnly) implements StringRead {

        static Lcs read(WireReader in) {
            return new Lcs(in.readKey(), in.readKey(), in.readBoolean());
        }

        @Override
        public OperationCode code() {
            return OperationCode.LCS;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(first.bytes()).putBytes(second.bytes()).putBoolean(lengthOnly);
        }

        @Override
        public Reply answer(ReadView view) {
            return compare(
                    view,
                    first,
                    second,
                    common ->
                            lengthOnly
                                    ? Reply.of(common.bytes().size())
                                    : new Reply.Bulk(common.bytes()));
        }
    }

    /** LCS with IDX. */
    record LcsMatches(Key first, Key second, long minLength, boolean withLengths)
            implements StringRead {

        static LcsMatches read(WireReader in) {
            return new LcsMatches(in.readKey(), in.readKey(), in.readLong(), in.readBoolean());
        }

        @Override
        public OperationCode code() {
            return OperationCode.LCS_MATCHES;
        }

        @Override
        public void writeFields(WireWriter out) {
            out.putBytes(first.bytes())
                    .putBytes(second.bytes())
                    .putLong(minLength)
                    .putBoolean(withLengths);
        }

        @Override
        public Reply answer(ReadView view) {
            return compare(view, first, second, this::describe);
        }

        private Reply describe(CommonSubsequence common) {
            List<Reply> matches =
                    common.matches().stream()
                            .filter(match -> match.length() >= minLength)
                            .map(this::describeMatch)
                            .toList();
            return new Reply.Array(
                    List.of(
                            Reply.bulk("matches"),
                            new Reply.Array(matches),
                            Reply.bulk("len"),
                            Reply.of(common.bytes().size())));
        }

        private Reply describeMatch(CommonSubsequence.Match match) {
            Reply inFirst = range(match.firstStart(), match.length());
            Reply inSecond = range(match.secondStart(), match.length());
            return new Reply.Array(
                    withLengths
                            ? List.of(inFirst, inSecond, Reply.of(match.length()))
                            : List.of(inFirst, inSecond));
        }

        private static Reply range(long start, long length) {
            return new Reply.Array(List.of(Reply.of(start), Reply.of(start + length - 1)));
        }
    }
}
