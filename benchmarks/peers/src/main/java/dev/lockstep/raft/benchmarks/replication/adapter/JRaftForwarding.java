package dev.lockstep.raft.benchmarks.replication.adapter;

import com.alipay.remoting.AsyncContext;
import com.alipay.remoting.BizContext;
import com.alipay.remoting.InvokeCallback;
import com.alipay.remoting.config.BoltGenericOption;
import com.alipay.remoting.exception.RemotingException;
import com.alipay.remoting.rpc.RpcClient;
import com.alipay.remoting.rpc.RpcServer;
import com.alipay.remoting.rpc.protocol.AsyncUserProcessor;
import com.alipay.sofa.jraft.entity.PeerId;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Sends each command to the leader in a Bolt call, because a SOFAJRaft follower rejects writes. */
final class JRaftForwarding {
    private static final int TIMEOUT_MILLIS = 5_000;

    private final RpcClient client = new RpcClient();

    JRaftForwarding(RpcServer server, Function<byte[], CompletableFuture<?>> write) {
        server.registerUserProcessor(new Processor(write));
        // Bolt fails calls above the high water mark, which is 64 KiB by default.
        client.option(BoltGenericOption.NETTY_BUFFER_LOW_WATER_MARK, 8 << 20);
        client.option(BoltGenericOption.NETTY_BUFFER_HIGH_WATER_MARK, 16 << 20);
        client.startup();
    }

    CompletableFuture<?> send(@Nullable PeerId leader, byte[] command) throws InterruptedException {
        if (leader == null) {
            return CompletableFuture.failedFuture(new IOException("no leader is known"));
        }
        var result = new CompletableFuture<Long>();
        try {
            client.invokeWithCallback(
                    leader.getEndpoint().toString(), command, new Callback(result), TIMEOUT_MILLIS);
        } catch (RemotingException e) {
            result.completeExceptionally(e);
        }
        return result;
    }

    private static final class Processor extends AsyncUserProcessor<byte[]> {
        private final Function<byte[], CompletableFuture<?>> write;

        Processor(Function<byte[], CompletableFuture<?>> write) {
            this.write = write;
        }

        @Override
        public void handleRequest(BizContext context, AsyncContext call, byte[] command) {
            var unused =
                    write.apply(command)
                            .whenComplete(
                                    (count, error) ->
                                            call.sendResponse(
                                                    error == null ? count : error.toString()));
        }

        /** Saves a thread hop, and avoids Bolt's default executor, which rejects bursts. */
        @Override
        public boolean processInIOThread() {
            return true;
        }

        @Override
        public String interest() {
            return byte[].class.getName();
        }
    }

    private record Callback(CompletableFuture<Long> result) implements InvokeCallback {
        @Override
        public void onResponse(Object response) {
            if (response instanceof Long count) {
                result.complete(count);
            } else {
                onException(new IOException(String.valueOf(response)));
            }
        }

        @Override
        public void onException(Throwable error) {
            result.completeExceptionally(error);
        }

        @Override
        public Executor getExecutor() {
            return Runnable::run;
        }
    }
}
