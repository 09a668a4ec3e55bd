// Package boltstore persists a [store.State] in a bbolt file, one flush per transaction, and
// its older history in sealed files.
//
// # Buckets
//
//	meta      file format and migration progress, store.Meta, and a checksum of the sums
//	config    cluster membership at the last commit, opaque
//	sums      row count, size and digest of each bucket
//	runs      live runs by ID, in blocks
//	history   a bucket per hour and part: finished runs by ID, in blocks
//	ticks     a bucket per day and part: tick outcomes by schedule and time
//	journal   a bucket per range of log indexes: packed events by index
//	sealed    the list of sealed files, with the IDs deleted from each
//	counts    the run counts of each sealed file
//
// From format level 7, schedules are in pages of 32 consecutive numbers. A page has one row in
// "slots", with what ticks change, and one in "definitions". At earlier levels, and if it is
// large, a schedule has a row in "schedules".
//
// Queues, sessions, uniques, tasks, segments, calendars, records,
// versions, arrivals and paces each have a bucket with one row per record.
//
// # Blocks
//
// Per-row overhead dominates the cost of storing runs in bbolt, so runs are packed
// into disjoint blocks of up to 4 KB, keyed by their first ID. A lookup reads one
// block. A random update rewrites one block, which costs about as much as rewriting
// one row.
//
// # Sealed files
//
// [Store.Maintain] moves the blocks of a history bucket that is large or idle to an immutable,
// compressed file in the directory "history". While it runs, a commit with enough finished
// runs writes such files itself. Each file has its own index. Open reads none of
// them; they are verified on read and in the background. A missing or corrupt one makes only
// its own runs unreadable; see [Store.CorruptFiles].
//
// # Integrity
//
// Every row has a checksum of its key and content, and every bucket a row count and
// an order-independent digest. Open validates the page tree, the row counts and
// the digests of history before bbolt reads any data; with [Options].DeferChecks, a
// nested bucket is validated before its first use. Loading an image verifies the digests of live
// buckets. Versions and history rows are verified on read, along with the rows next
// to the range, since a corrupt key may have moved a row out of it. A corrupt block
// makes its few dozen runs unreadable, and fails any commit that modifies it.
// [Store.RepairRuns] rewrites such blocks of live runs. A corrupt page of schedules also
// fails the commits that modify it.
//
// A power loss leaves the file at the last commit or the previous one, because
// bbolt writes its meta page last. A corrupt newest meta page is indistinguishable
// from that, so the file then opens at the previous commit.
//
// # Concurrency
//
// A [Store] is safe for concurrent use. Listings read in short transactions, so a
// slow consumer pins no pages. They are not snapshots: each row reflects some
// moment during the listing.
package boltstore
