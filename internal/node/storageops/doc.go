// Package storageops manages a node's files. It opens, backs up, restores, purges and
// repairs the data directory, and rebuilds past states from the log archive. Its [Service]
// owns that background work.
//
// Repairing corrupt runs changes only state.db. Only a node without peers declares an
// input lost, and it fails that run through the log.
package storageops
