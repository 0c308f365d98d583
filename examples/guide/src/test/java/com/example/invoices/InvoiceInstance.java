package com.example.invoices;

import java.util.List;
import java.util.concurrent.Semaphore;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.http.ResponseEntity;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** A web service with Spring Boot's defaults, whose controller queries before the lock. */
@EnableAutoConfiguration
@Import({InvoiceService.class, MonthlyInvoices.class, PaymentService.class})
@RestController
class InvoiceInstance {
    private static final ThreadLocal<String> holdAt = new ThreadLocal<>();
    private static final Semaphore resumed = new Semaphore(0);

    private final InvoiceService invoices;
    private final MonthlyInvoices monthly;
    private final PaymentService payments;
    private final Numberings numberings;
    private final PlatformTransactionManager transactions;

    InvoiceInstance(
            InvoiceService invoices,
            MonthlyInvoices monthly,
            PaymentService payments,
            Numberings numberings,
            PlatformTransactionManager transactions) {
        this.invoices = invoices;
        this.monthly = monthly;
        this.payments = payments;
        this.numberings = numberings;
        this.transactions = transactions;
    }

    @PostMapping("/issue")
    String issue() {
        if (!numberings.existsById("shop")) {
            throw new IllegalArgumentException("no such shop");
        }
        return Long.toString(invoices.nextNumber("shop"));
    }

    /**
     * Stops after the last check of the lock, with the row still {@code unlocked} or {@code
     * flushed}, or while {@code transferring}.
     */
    @PostMapping("/hold/{step}")
    String hold(@PathVariable String step) {
        holdAt.set(step);
        try {
            return step.equals("transferring") ? transfer("b", "a") : issue();
        } finally {
            holdAt.remove();
        }
    }

    @PostMapping("/loaded")
    String loaded() {
        var _ = numberings.findById("shop").orElseThrow();
        return issue();
    }

    @PostMapping("/loop")
    String loop() {
        List<Long> numbers = monthly.issue(List.of("shop", "shop"));
        return numbers.getFirst() + "," + numbers.getLast();
    }

    @PostMapping("/transfer/{from}/{to}")
    String transfer(@PathVariable String from, @PathVariable String to) {
        payments.transfer(from, to, from.equals("a") ? 3 : 1);
        return "";
    }

    @PostMapping("/resume")
    String resume() {
        resumed.release();
        return "";
    }

    @PostMapping("/in-transaction/{isolation}/{readsFirst}")
    String inTransaction(@PathVariable String isolation, @PathVariable boolean readsFirst) {
        TransactionTemplate transaction = new TransactionTemplate(transactions);
        transaction.setIsolationLevelName("ISOLATION_" + isolation);
        return transaction.execute(
                status -> readsFirst ? issue() : Long.toString(invoices.nextNumber("shop")));
    }

    @PostMapping("/twice")
    String twice() {
        TransactionTemplate transaction = new TransactionTemplate(transactions);
        transaction.setIsolationLevelName("ISOLATION_READ_COMMITTED");
        return transaction.execute(_ -> issue() + "," + issue());
    }

    @ExceptionHandler
    ResponseEntity<String> failed(RuntimeException e) {
        return ResponseEntity.internalServerError().body(e.toString());
    }

    public static void main(String[] args) {
        var context = SpringApplication.run(InvoiceInstance.class, args);
        context.getBean(JpaTransactionManager.class)
                .addListener(
                        new TransactionExecutionListener() {
                            @Override
                            public void beforeCommit(TransactionExecution transaction) {
                                String step = holdAt.get();
                                if (step != null && !transaction.isReadOnly()) {
                                    if (!step.equals("unlocked")) {
                                        ((TransactionStatus) transaction).flush();
                                    }
                                    System.out.println("holding " + step + ";");
                                    resumed.acquireUninterruptibly();
                                }
                            }
                        });
        System.out.println(
                "port " + context.getEnvironment().getProperty("local.server.port") + ";");
    }
}
