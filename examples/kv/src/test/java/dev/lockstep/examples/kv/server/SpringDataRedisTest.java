package dev.lockstep.examples.kv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.RedisOperations;
import org.springframework.data.redis.core.SessionCallback;
import org.springframework.data.redis.core.StringRedisTemplate;
import redis.clients.jedis.Jedis;

/** Spring Data Redis with Lettuce and Jedis. The server's clock moves only on request. */
@Tag("slow")
class SpringDataRedisTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private static TestServer server;
    private static LettuceConnectionFactory connections;
    private static StringRedisTemplate template;

    @BeforeAll
    static void start() throws IOException {
        // Lettuce mixes up its event loops when it finds both native transports of netty-all.
        System.setProperty("io.lettuce.core.iouring", "false");
        System.setProperty("io.lettuce.core.epoll", "false");
        server = new TestServer();
        connections = new LettuceConnectionFactory("127.0.0.1", server.port());
        connections.start();
        template = new StringRedisTemplate(connections);
    }

    @AfterAll
    static void stop() {
        connections.destroy();
        server.close();
    }

    @Test
    void stringOperations() {
        var values = template.opsForValue();
        assertThat(values.setIfPresent("text", "x")).isFalse();
        assertThat(values.setIfAbsent("text", "lock")).isTrue();
        assertThat(values.append("text", "step")).isEqualTo(8);
        values.set("text", "o", 6);
        assertThat(values.get("text", 4, -1)).isEqualTo("stop");
        assertThat(values.setBit("text", 2, false)).isTrue();
        assertThat(values.getBit("text", 2)).isFalse();
        assertThat(values.getAndSet("text", "new")).isEqualTo("Lockstop");
        assertThat(values.size("text")).isEqualTo(3);
        assertThat(values.getAndDelete("text")).isEqualTo("new");
        values.multiSet(Map.of("a", "1", "b", "2"));
        assertThat(values.multiSetIfAbsent(Map.of("b", "3", "text", "4"))).isFalse();
        assertThat(values.multiGet(List.of("a", "b", "text"))).containsExactly("1", "2", null);
    }

    @Test
    void counterOperations() {
        var values = template.opsForValue();
        assertThat(values.increment("count")).isEqualTo(1);
        assertThat(values.increment("count", 9)).isEqualTo(10);
        assertThat(values.decrement("count")).isEqualTo(9);
        assertThat(values.decrement("count", 4)).isEqualTo(5);
        assertThat(values.increment("count", 0.5)).isEqualTo(5.5);
    }

    @Test
    void expiryOperations() {
        var values = template.opsForValue();
        values.set("session", "x", MINUTE);
        assertThat(template.getExpire("session")).isEqualTo(60);
        assertThat(values.getAndPersist("session")).isEqualTo("x");
        assertThat(template.getExpire("session")).isEqualTo(-1);
        assertThat(values.getAndExpire("session", MINUTE)).isEqualTo("x");
        assertThat(values.setIfAbsent("session", "y", MINUTE)).isFalse();
        server.clock.advance(MINUTE.toMillis() + 1);
        assertThat(values.setIfAbsent("session", "y", MINUTE)).isTrue();
    }

    @Test
    void transactionCommitsUnlessAWatchedKeyChanged() {
        template.opsForValue().set("from", "100");
        assertThat(transfer(() -> {})).containsExactly(70L, 30L);
        try (var other = new Jedis("127.0.0.1", server.port(), 30_000)) {
            assertThat(transfer(() -> other.set("from", "5"))).isEmpty();
        }
        assertThat(template.opsForValue().multiGet(List.of("from", "to")))
                .containsExactly("5", "30");
    }

    private static List<Object> transfer(Runnable afterWatch) {
        return template.execute(
                new SessionCallback<List<Object>>() {
                    @Override
                    public <K, V> List<Object> execute(RedisOperations<K, V> session) {
                        template.watch("from");
                        afterWatch.run();
                        session.multi();
                        template.opsForValue().decrement("from", 30);
                        template.opsForValue().increment("to", 30);
                        return session.exec();
                    }
                });
    }

    @Test
    void cacheKeepsResultsUntilEvictedOrExpired() {
        // Spring's KEYS call does not link against Lettuce 7.1, so the cache uses Jedis.
        var jedis =
                new JedisConnectionFactory(
                        new RedisStandaloneConfiguration("127.0.0.1", server.port()),
                        JedisClientConfiguration.builder().readTimeout(MINUTE).build());
        var writer = RedisCacheWriter.nonLockingRedisCacheWriter(jedis);
        var defaults = RedisCacheConfiguration.defaultCacheConfig().entryTtl(MINUTE);
        try (var context = new AnnotationConfigApplicationContext()) {
            context.registerBean(
                    RedisCacheManager.class, () -> new RedisCacheManager(writer, defaults));
            context.registerBean(JedisConnectionFactory.class, () -> jedis);
            context.register(Prices.class);
            context.refresh();
            Prices prices = context.getBean(Prices.class);

            assertThat(List.of(prices.of("tea"), prices.of("jam"), prices.of("tea")))
                    .containsExactly(1, 2, 1);
            prices.evict("tea");
            assertThat(List.of(prices.of("tea"), prices.of("jam"))).containsExactly(3, 2);
            prices.clear();
            assertThat(List.of(prices.of("tea"), prices.of("jam"))).containsExactly(4, 5);
            server.clock.advance(MINUTE.toMillis() + 1);
            assertThat(prices.of("tea")).isEqualTo(6);
        }
    }

    @EnableCaching
    static class Prices {
        private int lookups;

        @Cacheable("prices")
        public int of(String product) {
            return ++lookups;
        }

        @CacheEvict("prices")
        public void evict(String product) {}

        @CacheEvict(cacheNames = "prices", allEntries = true)
        public void clear() {}
    }
}
