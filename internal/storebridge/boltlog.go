package storebridge

// BoltLog is the table of package boltlog. It lets a package recognize that store without linking it.
type BoltLog[LogStore any] struct {
	Open func(dir string) (LogStore, error)
}
