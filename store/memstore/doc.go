// Package memstore is a storage backend that holds the scheduler's state in memory.
// Its history is limited by row count as well as by retention.
package memstore
