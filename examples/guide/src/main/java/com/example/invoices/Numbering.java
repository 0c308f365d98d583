package com.example.invoices;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Version;

/** The last invoice number of a shop. */
@Entity
class Numbering {
    @Id String shop = "";
    long issued;
    @Version long version; // refuses the write of a holder that has lost the lock
}
