package com.example.inventory;

import dev.lockstep.raft.spring.CurrentLock;
import dev.lockstep.raft.spring.WithLock;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Sells from a table that several instances share. */
@Service
class StockService {
    private final JdbcClient database;

    StockService(JdbcClient database) {
        this.database = database;
    }

    /** Sells one item, and returns how many are left. */
    @WithLock(key = "'stock/' + #item", waitTime = "30s")
    @Transactional
    public int sell(String item) {
        long token = CurrentLock.token();
        String claim = "UPDATE stock SET token = ? WHERE item = ? AND token <= ?";
        fenced(claim, token, item, token);
        int left = quantity(item) - 1;
        if (left < 0) {
            throw new IllegalStateException(item + " is sold out");
        }
        String write = "UPDATE stock SET quantity = ? WHERE item = ? AND token = ?";
        fenced(write, left, item, token);
        return left;
    }

    private int quantity(String item) {
        String sql = "SELECT quantity FROM stock WHERE item = ?";
        return database.sql(sql).param(item).query(Integer.class).single();
    }

    private void fenced(String sql, Object... values) {
        if (database.sql(sql).params(values).update() == 0) {
            throw new ConcurrencyFailureException("a later holder has taken over");
        }
    }
}
