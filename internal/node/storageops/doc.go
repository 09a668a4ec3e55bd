// Package storageops manages a node's files. It opens, backs up, restores, purges and
// repairs the data directory, and rebuilds past states from the log archive. Its [Service]
// owns that background work.
package storageops
