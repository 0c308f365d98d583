package com.example.invoices;

import org.springframework.data.repository.CrudRepository;

interface Numberings extends CrudRepository<Numbering, String> {}
