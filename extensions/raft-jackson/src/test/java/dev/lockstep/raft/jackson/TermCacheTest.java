package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TermCacheTest {
    @Test
    void fullCacheKeepsTheValuesThatTookTheMostWork() {
        TermCache cache = new TermCache(1);
        Column column = new Column(null, 0);
        Object costly = new Object();
        cache.put(column, costly, new TermCache.Terms(new int[1], new long[1], 0, 1_000_000));
        List<Object> values = Stream.generate(Object::new).limit(10_000).toList();
        int work = 64;
        for (Object value : values) {
            cache.put(column, value, new TermCache.Terms(new int[100], new long[100], 0, work++));
        }
        long kept = values.stream().filter(value -> cache.get(column, value) != null).count();
        assertThat(kept * 1200).as("bytes of terms").isLessThan(1 << 20);
        assertThat(cache.get(column, costly)).isNotNull();
    }
}
