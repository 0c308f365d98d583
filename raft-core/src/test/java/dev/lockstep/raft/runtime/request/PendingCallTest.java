package dev.lockstep.raft.runtime.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.runtime.loop.Callbacks;
import java.lang.ref.WeakReference;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
class PendingCallTest {
    private static final int RESULT_BYTES = 512 << 10;

    private final Callbacks callbacks = new Callbacks(Runnable::run, null);

    private ProposalCall<Payload> newCall() {
        return new ProposalCall<>(callbacks, (index, result) -> result);
    }

    private static WeakReference<Payload> complete(ProposalCall<Payload> call) {
        Payload result = Payload.wrap(new byte[RESULT_BYTES]);
        call.done(1, result);
        return new WeakReference<>(result);
    }

    @Test
    void derivedFutureDoesNotKeepALargeResultReachable() {
        ProposalCall<Payload> call = newCall();
        CompletableFuture<Integer> size = call.future().thenApply(Payload::size);
        WeakReference<Payload> result = complete(call);
        call = null;
        for (int i = 0; i < 5 && !result.refersTo(null); i++) {
            System.gc();
        }
        assertThat(result.refersTo(null)).isTrue();
        assertThat(size.join()).isEqualTo(RESULT_BYTES);
    }

    @Test
    void derivedFutureOfAReadKeepsNeitherItsQueryNorALargeResultReachable() {
        Payload large = Payload.wrap(new byte[RESULT_BYTES]);
        WeakReference<Payload> reference = new WeakReference<>(large);
        PendingRead<Payload> read =
                new PendingRead<>(
                        callbacks,
                        null,
                        (index, result) -> result,
                        large,
                        0,
                        0,
                        new PendingBytes(new LongAdder()));
        CompletableFuture<Integer> size = read.future().thenApply(Payload::size);
        read.complete(1, large);
        large = null;
        for (int i = 0; i < 5 && !reference.refersTo(null); i++) {
            System.gc();
        }
        assertThat(reference.refersTo(null)).isTrue();
        assertThat(size.join()).isEqualTo(RESULT_BYTES);
    }
}
