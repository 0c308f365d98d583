package com.example.invoices;

import dev.lockstep.raft.spring.WithLock;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Moves money between accounts that several instances share. */
@Service
class PaymentService {
    private final Accounts accounts;

    PaymentService(Accounts accounts) {
        this.accounts = accounts;
    }

    @WithLock(
            keys = {"'account/' + #from", "'account/' + #to"},
            waitTime = "30s")
    @Transactional
    public void transfer(String from, String to, long amount) {
        accounts.findById(from).orElseThrow().balance -= amount;
        accounts.findById(to).orElseThrow().balance += amount;
    }
}
