// Package outboxtest tests package outbox against real databases. It is a separate
// module so that the library depends on no driver.
package outboxtest
