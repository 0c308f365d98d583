package dev.lockstep.examples.bank;

import dev.lockstep.examples.bank.Request.Action;
import dev.lockstep.examples.bank.Request.Step;
import dev.lockstep.examples.bank.Result.Status;
import io.github.resilience4j.circuitbreaker.CallNotPermittedException;
import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Sends a payout from the outbox, then confirms the debit or compensates for it. */
final class PayoutSaga {
    private final Bank bank;
    private final PayoutService service;
    private final CircuitBreaker breaker;

    PayoutSaga(Bank bank, PayoutService service, CircuitBreaker breaker) {
        this.bank = bank;
        this.service = service;
        this.breaker = breaker;
    }

    static CircuitBreaker newBreaker(Duration openFor) {
        return CircuitBreaker.of(
                "payouts",
                CircuitBreakerConfig.custom()
                        .slidingWindowSize(4)
                        .permittedNumberOfCallsInHalfOpenState(1)
                        .waitDurationInOpenState(openFor)
                        .build());
    }

    /** Blocks while it calls the service. */
    CompletableFuture<Status> resume(Payment payout, Status status) {
        try {
            boolean paid = breaker.executeCallable(() -> service.pay(payout));
            return bank.propose(new Step(paid ? Action.CONFIRM : Action.REFUND, payout));
        } catch (CallNotPermittedException breakerOpen) {
            return CompletableFuture.completedFuture(status);
        } catch (Exception unknownOutcome) {
            if (unknownOutcome instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            // The service may have paid, so a refund could create money. The outbox retries.
            return CompletableFuture.failedFuture(unknownOutcome);
        }
    }
}
