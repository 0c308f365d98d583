/** The Spring Boot guide's sample with JPA. */
@NullMarked
package com.example.invoices;

import org.jspecify.annotations.NullMarked;
