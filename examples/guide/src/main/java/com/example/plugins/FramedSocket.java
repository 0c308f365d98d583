package com.example.plugins;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.zip.CRC32C;

/** Reads and writes frames: a length, a CRC-32C, and the bytes. One thread uses it. */
final class FramedSocket {
    static final int MAX_FRAME_BYTES = 16 << 20;
    static final int TIMEOUT_MILLIS = 10_000;

    private final DataInputStream in;
    private final DataOutputStream out;

    FramedSocket(Socket socket) throws IOException {
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
    }

    void write(byte[] frame) throws IOException {
        out.writeInt(frame.length);
        out.writeInt(checksum(frame));
        out.write(frame);
        out.flush();
    }

    /** Returns a new array, which decoded payloads may therefore share. */
    byte[] read() throws IOException {
        int length = in.readInt();
        int checksum = in.readInt();
        byte[] frame = in.readNBytes(length < 0 || length > MAX_FRAME_BYTES ? 0 : length);
        if (frame.length != length || checksum(frame) != checksum) {
            throw new IOException("a frame is corrupt or incomplete");
        }
        return frame;
    }

    private static int checksum(byte[] frame) {
        CRC32C crc = new CRC32C();
        crc.update(frame);
        return (int) crc.getValue();
    }
}
