package dev.lockstep.examples.kv.store;

import java.util.function.Function;

/** Identifies operations in the log. The codes must not change. */
enum OperationCode {
    FIND(1, in -> new Read.Find(in.readKey())),
    FIND_ALL(2, in -> new Read.FindAll(in.readList(WireReader::readKey))),
    COUNT_PRESENT(3, in -> new Read.CountPresent(in.readList(WireReader::readKey))),
    LENGTH(4, in -> new Read.Length(in.readKey())),
    TYPE_OF(5, in -> new Read.TypeOf(in.readKey())),
    TIME_TO_LIVE(6, in -> new Read.TimeToLive(in.readKey(), in.readLong())),
    KEYS_MATCHING(7, in -> new Read.KeysMatching(in.readBytes())),
    SCAN(8, in -> new Read.Scan(in.readLong(), in.readLong(), in.readBytes())),
    COUNT_ALL(9, in -> new Read.CountAll()),

    GET_RANGE(10, StringRead.GetRange::read),
    GET_BIT(11, StringRead.GetBit::read),
    COUNT_BITS(12, StringRead.CountBits::read),
    LCS(13, StringRead.Lcs::read),
    LCS_MATCHES(14, StringRead.LcsMatches::read),

    EXPIRE_TIME(20, KeyRead.ExpireTime::read),
    RANDOM_KEY(21, in -> new KeyRead.RandomKey(in.readLong())),
    DUMP(22, in -> new KeyRead.Dump(in.readKey())),
    ENCODING(23, in -> new KeyRead.Encoding(in.readKey())),
    BY_PRESENCE(24, KeyRead.ByPresence::read),

    SET(32, Write.Set::read),
    SET_ALL(33, in -> new Write.SetAll(in.readList(Write.Pair::read))),
    DELETE(34, in -> new Write.Delete(in.readList(WireReader::readKey))),
    ADD(35, in -> new Write.Add(in.readKey(), in.readLong())),
    APPEND(36, in -> new Write.Append(in.readKey(), in.readBytes())),
    EXPIRE(37, in -> new Write.Expire(in.readKey(), in.readLong())),
    PERSIST(38, in -> new Write.Persist(in.readKey())),
    COMPARE_AND_SET(
            39, in -> new Write.CompareAndSet(in.readKey(), in.readBytes(), in.readBytes())),

    GET_AND_DELETE(40, in -> new StringWrite.GetAndDelete(in.readKey())),
    SET_ALL_IF_ABSENT(41, in -> new StringWrite.SetAllIfAbsent(in.readList(Write.Pair::read))),
    SET_RANGE(42, StringWrite.SetRange::read),
    SET_BIT(43, StringWrite.SetBit::read),
    ADD_FLOAT(44, StringWrite.AddFloat::read),

    SET_UNTIL(50, ExpiryWrite.SetUntil::read),
    EXPIRE_IF(51, ExpiryWrite.ExpireIf::read),
    GET_AND_EXPIRE(52, ExpiryWrite.GetAndExpire::read),
    GET_AND_PERSIST(53, in -> new ExpiryWrite.GetAndPersist(in.readKey())),

    RENAME(60, KeyWrite.Rename::read),
    COPY(61, KeyWrite.Copy::read),
    RESTORE(62, KeyWrite.Restore::read),
    FLUSH(63, in -> new KeyWrite.Flush()),

    REVISION(100, in -> new Read.Revision(in.readList(WireReader::readKey))),
    TRANSACTION(101, Transaction::read),
    LIMIT_MEMORY(102, MemoryLimit.Change::read),

    SELECT_EVENTS(120, Write.SelectEvents::read);

    private static final OperationCode[] BY_CODE = new OperationCode[Byte.MAX_VALUE + 1];

    static {
        for (OperationCode each : values()) {
            BY_CODE[each.code] = each;
        }
    }

    private final byte code;

    @SuppressWarnings("ImmutableEnumChecker") // the functions above are stateless
    private final Function<WireReader, Operation> fields;

    OperationCode(int code, Function<WireReader, Operation> fields) {
        this.code = (byte) code;
        this.fields = fields;
    }

    byte code() {
        return code;
    }

    /**
     * Decodes an operation.
     *
     * @throws IllegalArgumentException if the code is unknown; the replica must halt, because
     *     skipping the operation would make it diverge
     */
    static Operation read(WireReader in) {
        byte code = in.readByte();
        OperationCode known = code < 0 ? null : BY_CODE[code];
        if (known == null) {
            throw new IllegalArgumentException(
                    "operation " + code + " is unknown to this version of the server");
        }
        return known.fields.apply(in);
    }
}
