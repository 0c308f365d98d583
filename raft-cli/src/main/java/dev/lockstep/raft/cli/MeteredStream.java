package dev.lockstep.raft.cli;

import dev.lockstep.raft.cli.console.Output;
import dev.lockstep.raft.cli.console.Progress;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;

/** Shows how much of a download has been read. */
final class MeteredStream extends FilterInputStream {
    private final long total;
    private final Progress progress;
    private long received;

    MeteredStream(InputStream in, long total, Progress progress) {
        super(in);
        this.total = total;
        this.progress = progress;
    }

    @Override
    public int read() throws IOException {
        int value = in.read();
        advance(value < 0 ? 0 : 1);
        return value;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
        int count = in.read(buffer, offset, length);
        advance(Math.max(0, count));
        return count;
    }

    private void advance(int bytes) {
        received += bytes;
        progress.update((double) received / total, Output.size(received));
    }
}
