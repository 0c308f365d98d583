package com.example.invoices;

import jakarta.persistence.EntityManager;
import java.util.ArrayList;
import java.util.List;
import org.springframework.stereotype.Service;

/** Calls a locked method in a loop, also from a request with an open persistence context. */
@Service
class MonthlyInvoices {
    private final InvoiceService invoices;
    private final EntityManager entities;

    MonthlyInvoices(InvoiceService invoices, EntityManager entities) {
        this.invoices = invoices;
        this.entities = entities;
    }

    List<Long> issue(List<String> shops) {
        List<Long> numbers = new ArrayList<>();
        for (String shop : shops) {
            numbers.add(invoices.nextNumber(shop));
            entities.clear(); // the call has committed; in a transaction, flush first
        }
        return numbers;
    }
}
