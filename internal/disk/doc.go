// Package disk hides how operating systems differ in opening, locking and syncing
// files, and validates bbolt files.
//
// A corrupt page can crash bbolt in ways that recover cannot catch, so call [Lock]
// and [CheckBolt] or [CheckBoltPartly] before opening a database.
package disk
