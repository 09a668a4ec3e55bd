// Package memstore is the in-memory counterpart of boltstore. Its history is
// limited by row count as well as by retention.
package memstore
