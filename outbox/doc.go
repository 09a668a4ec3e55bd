// Package outbox implements the transactional outbox pattern: it enqueues runs in
// your database transaction, so they exist if and only if it commits.
//
//	var Box = outbox.New(outbox.Postgres, outbox.Edition(2027))
//
//	id, err := Box.Enqueue(ctx, tx, SendInvoice.With(invoice))
//	err = tx.Commit()
//
// A relay delivers committed rows to the scheduler:
//
//	scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error {
//		return Box.Relay(ctx, db, s)
//	})
//
// Each row contains its run's ID, so delivery is idempotent. Any number of relays
// can run concurrently, and crashes neither lose nor duplicate runs.
//
// [Once] applies a handler's writes to the same database exactly once.
//
// The package depends on database/sql and links no driver.
package outbox
