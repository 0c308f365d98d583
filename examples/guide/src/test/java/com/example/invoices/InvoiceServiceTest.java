package com.example.invoices;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import jakarta.persistence.EntityManager;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.transaction.annotation.Transactional;

/** Tests a locked method as an application would, in a transaction that is rolled back. */
@SpringBootTest(
        classes = InvoiceServiceTest.Application.class,
        webEnvironment = SpringBootTest.WebEnvironment.NONE,
        properties = {"lockstep.temporary=true", "spring.main.banner-mode=off"})
@DirtiesContext
class InvoiceServiceTest {
    @EnableAutoConfiguration
    @Import(InvoiceService.class)
    static class Application {}

    @Autowired private InvoiceService invoices;
    @Autowired private EntityManager entities;

    @Test
    @Transactional
    void firstInvoiceHasNumberOne() {
        entities.persist(numberingOf("shop"));
        entities.flush();
        entities.clear();

        assertThat(invoices.nextNumber("shop")).isEqualTo(1);
    }

    @Test
    @Transactional
    void fixtureThatIsStillInTheContextIsRefused() {
        entities.persist(numberingOf("shop"));

        assertThatThrownBy(() -> invoices.nextNumber("shop"))
                .hasMessageContaining("from before the lock: " + Numbering.class.getName());
    }

    private static Numbering numberingOf(String shop) {
        Numbering numbering = new Numbering();
        numbering.shop = shop;
        return numbering;
    }
}
