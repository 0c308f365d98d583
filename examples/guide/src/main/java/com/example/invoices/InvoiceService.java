package com.example.invoices;

import dev.lockstep.raft.spring.WithLock;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Numbers invoices in a table that several instances share. */
@Service
class InvoiceService {
    private final Numberings numberings;

    InvoiceService(Numberings numberings) {
        this.numberings = numberings;
    }

    @WithLock(key = "'invoices/' + #shop", waitTime = "30s")
    @Transactional
    public long nextNumber(String shop) {
        Numbering numbering = numberings.findById(shop).orElseThrow();
        return ++numbering.issued;
    }
}
