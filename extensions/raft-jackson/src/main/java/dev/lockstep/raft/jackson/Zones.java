package dev.lockstep.raft.jackson;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputStream;
import java.io.ObjectStreamConstants;
import java.time.DateTimeException;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.zone.ZoneRulesException;

/**
 * The text of zones and zoned times, which parses to the same value under any time zone database.
 *
 * <p>{@code ZonedDateTime.parse} applies the local database: it fails on a zone that is newer than
 * the JDK, and moves the local time if a zone's rules have changed. Replicas would then hold
 * different values. Only deserialization lets the JDK create a value that its database contradicts,
 * so such a value is built from the documented serialized form. The input never selects a class.
 */
final class Zones {
    private static final String SERIAL_CLASS = "java.time.Ser";
    private static final long SERIAL_VERSION = -7683839454370182990L;
    private static final int ZONED_DATE_TIME = 6;
    private static final int REGION = 7;
    private static final int OFFSET_IN_SECONDS = 127;

    private Zones() {}

    static String format(ZonedDateTime time) {
        String text = time.toOffsetDateTime().toString();
        return time.getZone() instanceof ZoneOffset
                ? text
                : text + "[" + time.getZone().getId() + "]";
    }

    static ZoneId parseZone(String id) {
        try {
            return ZoneId.of(id);
        } catch (ZoneRulesException unknown) {
            return parseTime("1970-01-01T00:00Z[" + id + "]").getZone();
        }
    }

    static ZonedDateTime parseTime(String text) {
        int bracket = text.indexOf('[');
        if (bracket < 0 || !text.endsWith("]")) {
            return OffsetDateTime.parse(text).toZonedDateTime();
        }
        OffsetDateTime time = OffsetDateTime.parse(text.substring(0, bracket));
        String id = text.substring(bracket + 1, text.length() - 1);
        try {
            ZoneId zone = ZoneId.of(id);
            // The rules of a fixed offset never change, so a contradiction is invalid input.
            if (zone instanceof ZoneOffset
                    || zone.getRules().isValidOffset(time.toLocalDateTime(), time.getOffset())) {
                return ZonedDateTime.ofStrict(time.toLocalDateTime(), time.getOffset(), zone);
            }
            return withoutRules(time, id);
        } catch (ZoneRulesException unknown) {
            return withoutRules(time, id);
        }
    }

    private static ZonedDateTime withoutRules(OffsetDateTime time, String region) {
        try (ObjectInputStream in =
                new ObjectInputStream(new ByteArrayInputStream(serialize(time, region)))) {
            in.setObjectInputFilter(ObjectInputFilter.Config.createFilter("java.time.*;!*"));
            return (ZonedDateTime) in.readObject();
        } catch (IOException | ClassNotFoundException e) {
            throw new DateTimeException(
                    "the time zone database of this JDK does not match the value. Update the JDK",
                    e);
        }
    }

    private static byte[] serialize(OffsetDateTime time, String region) throws IOException {
        ByteArrayOutputStream fields = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(fields);
        out.writeByte(ZONED_DATE_TIME);
        out.writeInt(time.getYear());
        out.writeByte(time.getMonthValue());
        out.writeByte(time.getDayOfMonth());
        out.writeByte(time.getHour());
        out.writeByte(time.getMinute());
        out.writeByte(time.getSecond());
        out.writeInt(time.getNano());
        out.writeByte(OFFSET_IN_SECONDS);
        out.writeInt(time.getOffset().getTotalSeconds());
        out.writeByte(REGION);
        out.writeUTF(region);

        ByteArrayOutputStream stream = new ByteArrayOutputStream();
        out = new DataOutputStream(stream);
        out.writeShort(ObjectStreamConstants.STREAM_MAGIC);
        out.writeShort(ObjectStreamConstants.STREAM_VERSION);
        out.writeByte(ObjectStreamConstants.TC_OBJECT);
        out.writeByte(ObjectStreamConstants.TC_CLASSDESC);
        out.writeUTF(SERIAL_CLASS);
        out.writeLong(SERIAL_VERSION);
        out.writeByte(
                ObjectStreamConstants.SC_EXTERNALIZABLE | ObjectStreamConstants.SC_BLOCK_DATA);
        out.writeShort(0); // no fields
        out.writeByte(ObjectStreamConstants.TC_ENDBLOCKDATA);
        out.writeByte(ObjectStreamConstants.TC_NULL); // no superclass
        out.writeByte(ObjectStreamConstants.TC_BLOCKDATALONG);
        out.writeInt(fields.size());
        fields.writeTo(out);
        out.writeByte(ObjectStreamConstants.TC_ENDBLOCKDATA);
        return stream.toByteArray();
    }
}
