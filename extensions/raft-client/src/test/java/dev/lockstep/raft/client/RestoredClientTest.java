package dev.lockstep.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.security.Provider;
import java.security.SecureRandomSpi;
import java.security.Security;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Two copies of one process checkpoint have drawn the same randomness before it was taken. */
@Isolated
class RestoredClientTest {
    @Test
    void copiesOpenDifferentSessions(@TempDir Path directory) throws IOException {
        try (TestCluster cluster = new TestCluster(directory)) {
            cluster.start("n1");
            String address = cluster.serve("n1");
            Provider constant = new ConstantProvider();
            Security.insertProviderAt(constant, 1);
            RaftClient one;
            RaftClient other;
            try {
                one = cluster.client(TestCluster.seeded(address));
                other = cluster.client(TestCluster.seeded(address));
            } finally {
                Security.removeProvider(constant.getName());
            }

            assertThat(one.group("g").openSession().join().id().nonce())
                    .isNotEqualTo(other.group("g").openSession().join().id().nonce());
        }
    }

    @SuppressWarnings("serial")
    private static final class ConstantProvider extends Provider {
        ConstantProvider() {
            super("constant", "1", "");
            putService(
                    new Service(this, "SecureRandom", "Constant", "", null, null) {
                        @Override
                        public Object newInstance(Object unused) {
                            return new ConstantRandom();
                        }
                    });
        }
    }

    @SuppressWarnings("serial")
    private static final class ConstantRandom extends SecureRandomSpi {
        @Override
        protected void engineSetSeed(byte[] seed) {}

        @Override
        protected byte[] engineGenerateSeed(int length) {
            return new byte[length];
        }

        @Override
        protected void engineNextBytes(byte[] bytes) {
            Arrays.fill(bytes, (byte) 7);
        }
    }
}
