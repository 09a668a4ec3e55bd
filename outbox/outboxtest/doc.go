// Package outboxtest tests package outbox against real databases, drivers and ORMs.
// It is a separate module so that the library depends on none of them.
package outboxtest
