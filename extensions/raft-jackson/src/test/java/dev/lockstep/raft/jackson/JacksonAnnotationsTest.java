package dev.lockstep.raft.jackson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import com.fasterxml.jackson.annotation.JacksonAnnotationsInside;
import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeName;
import dev.lockstep.raft.model.Payload;
import dev.lockstep.raft.node.Codec;
import dev.lockstep.raft.runtime.LoggedLines;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JacksonAnnotationsTest {
    @Retention(RetentionPolicy.RUNTIME)
    @JacksonAnnotationsInside
    @JsonIgnore
    @interface Secret {}

    @JsonIgnoreProperties("x")
    sealed interface Request {}

    enum Role implements Request {
        @JsonEnumDefaultValue
        @JsonProperty("guest")
        GUEST
    }

    @JsonTypeName("SignIn")
    record Login(
            @JsonProperty("name") @JsonAlias("id") String user,
            @JsonIgnore(false) String device,
            @JsonProperty(access = JsonProperty.Access.READ_ONLY) String token)
            implements Request {
        @JsonIgnore
        public boolean isGuest() {
            return user.isEmpty();
        }
    }

    record Ignored(@JsonIgnore String password) {}

    record WriteOnly(@JsonProperty(access = JsonProperty.Access.WRITE_ONLY) String password) {}

    record Bundled(@Secret String password) {}

    @JsonIgnoreProperties("password")
    record Listed(String password) {}

    record OnAccessor(String password) {
        @Override
        @JsonIgnore
        public String password() {
            return password;
        }
    }

    record Add(String product, long count) {
        @JsonCreator
        Add(@JsonProperty("item") String product, long count) {
            this.product = product;
            this.count = count;
        }

        @Override
        @JsonProperty("amount")
        public long count() {
            return count;
        }
    }

    record Swapped(int a, int b) {
        Swapped(@JsonProperty("b") int a, @JsonProperty("a") int b) {
            this.a = a;
            this.b = b;
        }
    }

    private static List<String> warningsOfTwoStarts(Class<?> type) {
        LoggedLines events = new LoggedLines(JsonCodecs.class, Level.WARN);
        try (events) {
            JsonCodecs.of(type, type, type);
            JsonCodecs.of(type);
        }
        return events.messages().stream()
                .map(message -> message.replace(JacksonAnnotationsTest.class.getName() + "$", ""))
                .toList();
    }

    @Test
    void annotationsWithoutEffectCauseNoWarning() {
        assertThat(warningsOfTwoStarts(Request.class)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                Ignored.class,
                WriteOnly.class,
                Bundled.class,
                Listed.class,
                OnAccessor.class
            })
    void hiddenComponentIsRefused(Class<?> type) {
        assertThatThrownBy(() -> JsonCodecs.of(type))
                .hasMessageContainingAll(".password", "separate record");
    }

    @Test
    void namesOnParametersAndAccessorsAreReadButNotWritten() {

        Codec<Add> codec = JsonCodecs.of(Add.class);
        Add add = codec.decode(Payload.of("{\"Add\":{\"amount\":2,\"item\":\"a\"}}"));
        assertThat(codec.encode(add).asString())
                .isEqualTo("{\"Add\":{\"count\":2,\"product\":\"a\"}}");
    }

    @Test
    void nameOnAParameterNeverTakesOverAStoredName() {

        Codec<Swapped> codec = JsonCodecs.of(Swapped.class);
        assertThat(codec.decode(codec.encode(new Swapped(1, 2)))).isEqualTo(new Swapped(1, 2));
    }
}
