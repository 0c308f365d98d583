package com.example.inventory;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;

/** Encodes the protobuf messages of one type. */
record ProtobufCodec<T extends MessageLite>(Parser<T> parser) implements Codec<T> {
    @Override
    public Payload encode(T message) {
        return Payload.wrap(message.toByteArray());
    }

    @Override
    public T decode(Payload payload) {
        try {
            return parser.parseFrom(payload.asByteBuffer());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException(e);
        }
    }
}
