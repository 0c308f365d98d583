package com.example.invoices;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Version;

/** The balance of a customer. */
@Entity
class Account {
    @Id String owner = "";
    long balance;
    @Version long version;
}
