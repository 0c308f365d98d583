package dev.lockstep.examples.bank;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.examples.bank.Payment.Kind;
import java.io.IOException;
import java.net.URI;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class PayoutServiceTest {
    @Test
    void serverErrorIsUnknownAndRetryPaysOnce() throws Exception {
        try (DemoPayoutService server = new DemoPayoutService()) {
            PayoutService service = PayoutService.at(URI.create(server.url()));
            Payment payout = new Payment(Kind.PAYOUT, "p", "ada", "shop", 7);
            server.failing = true;
            assertThatThrownBy(() -> service.pay(payout)).isInstanceOf(IOException.class);
            server.failing = false;
            assertThat(service.pay(payout)).isTrue();
            assertThat(service.pay(new Payment(Kind.PAYOUT, "q", "ada", "closed", 9))).isFalse();
            assertThat(server.paidCents).hasValue(7);
        }
    }
}
