package com.example.invoices;

import dev.lockstep.raft.spring.WithLock;
import jakarta.persistence.EntityManager;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Numbers invoices in a table that several instances share. */
@Service
class InvoiceService {
    private final Numberings numberings;
    private final EntityManager entities;

    InvoiceService(Numberings numberings, EntityManager entities) {
        this.numberings = numberings;
        this.entities = entities;
    }

    @WithLock(key = "'invoices/' + #shop", waitTime = "30s")
    @Transactional
    public long nextNumber(String shop) {
        Numbering numbering = numberings.findById(shop).orElseThrow();
        entities.flush(); // these two are only needed if the request has loaded it before
        entities.refresh(numbering);
        return ++numbering.issued;
    }
}
