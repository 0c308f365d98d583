package dev.lockstep.raft.transport.netty.format;

import dev.lockstep.raft.message.AttributesReply;
import dev.lockstep.raft.message.RequestAttributes;
import dev.lockstep.raft.transport.netty.wire.Wire;
import java.util.Map;
import java.util.TreeMap;

/** Maps the host attribute messages to the generated classes. */
final class AttributeFormats {
    private AttributeFormats() {}

    static void addTo(MessageFormats formats) {
        formats.generated(
                Wire.Envelope.REQUEST_ATTRIBUTES_FIELD_NUMBER,
                RequestAttributes.class,
                Wire.RequestAttributes.getDefaultInstance(),
                m ->
                        Wire.RequestAttributes.newBuilder()
                                .setId(m.id())
                                .setVersion(m.version())
                                .build(),
                w -> new RequestAttributes(w.getId(), w.getVersion()));
        formats.generated(
                Wire.Envelope.ATTRIBUTES_REPLY_FIELD_NUMBER,
                AttributesReply.class,
                Wire.AttributesReply.getDefaultInstance(),
                AttributeFormats::encode,
                AttributeFormats::decode);
    }

    private static Wire.AttributesReply encode(AttributesReply reply) {
        Wire.AttributesReply.Builder wire = Wire.AttributesReply.newBuilder().setId(reply.id());
        reply.attributes()
                .forEach(
                        (key, value) ->
                                wire.addAttributes(
                                        Wire.Attribute.newBuilder().setKey(key).setValue(value)));
        return wire.build();
    }

    private static AttributesReply decode(Wire.AttributesReply wire) {
        Map<String, String> attributes = new TreeMap<>();
        wire.getAttributesList().forEach(each -> attributes.put(each.getKey(), each.getValue()));
        return new AttributesReply(wire.getId(), attributes);
    }
}
