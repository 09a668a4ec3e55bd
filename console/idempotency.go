package console

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/records"
)

const (
	keyLifetime = 24 * time.Hour

	// Dimensions of the idempotency key table. When full it uses about 11 MiB of
	// the record store's 32 MiB. With 100,000 keys, the chance that any bucket
	// overflows is below one in a million.
	// The number of buckets and the entry layout are stored formats.
	keyBuckets    = 4096
	keysPerBucket = 64
	keyHashSize   = 16
	keyEntrySize  = keyHashSize + len(scheduler.RunID{})
)

// An idempotencyTable maps an Idempotency-Key to the ID of the run or bulk
// operation that the request creates. A retry gets the same ID, which the scheduler
// rejects as a duplicate.
//
// A key that is a UUIDv7 is used as the ID. Other keys cannot simply be hashed,
// because an ID contains a timestamp that determines the run's order and retention.
// For those keys, a new ID is saved in a replicated hash table before it is used,
// so a retry finds it on any node.
//
// Each bucket is one record of (key hash, ID) entries, oldest first. Expired
// entries are removed only when their bucket is written.
type idempotencyTable struct {
	buckets *records.Space[[]byte]
}

func newIdempotencyTable(s *scheduler.Scheduler) *idempotencyTable {
	return &idempotencyTable{buckets: records.Open[[]byte](s, "console.idempotency")}
}

// resolve returns the run or operation ID for a request's idempotency key, or a new
// ID if it has no key.
//
// A key that is a UUIDv7 becomes the ID itself and is not stored separately. It is
// rejected if older than keyLifetime: its run or operation may have been deleted by
// then, so a retry would look like a new request and run twice.
func (t *idempotencyTable) resolve(q *apiRequest) (scheduler.RunID, error) {
	if q.idempotencyKey() == "" {
		return scheduler.NewRunID(), nil
	}
	id, err := scheduler.ParseRunID(q.idempotencyKey())
	if err != nil {
		return t.reserve(q.ctx(), q.user, q.idempotencyKey())
	}
	if keyExpired(id) {
		return id, invalid("header Idempotency-Key is a UUIDv7 that is %v old, and retries are detected for only 24h; "+
			"if this request has not been applied before, add a prefix to the key", time.Since(id.Time()).Round(time.Hour))
	}
	return id, nil
}

// reserve returns the run ID for a user's idempotency key, creating it if necessary.
func (t *idempotencyTable) reserve(ctx context.Context, user, key string) (scheduler.RunID, error) {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d:%s%s", len(user), user, key))
	hash, name := [keyHashSize]byte(sum[:]), strconv.Itoa(int(binary.BigEndian.Uint16(sum[keyHashSize:])%keyBuckets))

	var conflict error
	var triedVersion uint64
	for readCtx := ctx; ; readCtx = scheduler.Linearizable(ctx) {
		bucket, err := t.buckets.Get(readCtx, name)
		if err != nil && !errors.Is(err, scheduler.ErrNotFound) {
			return scheduler.RunID{}, err
		}
		if conflict != nil && bucket.Version == triedVersion { // no concurrent write, so records are full
			return scheduler.RunID{}, conflict
		}

		id, updated := findOrAddKey(bucket.Value, hash)
		if updated == nil {
			return id, nil
		}
		if _, err = t.buckets.Put(ctx, name, updated, bucket.Version); !errors.Is(err, scheduler.ErrConflict) {
			return id, err
		}
		conflict, triedVersion = err, bucket.Version
	}
}

// findOrAddKey looks up an idempotency key's hash in a hash table bucket and
// returns its run ID. If the hash is absent, it generates an ID, and updated is the
// new bucket for the caller to store. Otherwise updated is nil.
func findOrAddKey(bucket []byte, hash [keyHashSize]byte) (id scheduler.RunID, updated []byte) {
	for ; len(bucket) >= keyEntrySize; bucket = bucket[keyEntrySize:] {
		if id = scheduler.RunID(bucket[keyHashSize:]); keyExpired(id) {
			continue
		}
		if [keyHashSize]byte(bucket) == hash {
			return id, nil
		}
		updated = append(updated, bucket[:keyEntrySize]...)
	}

	id = scheduler.NewRunID()
	updated = append(append(updated, hash[:]...), id[:]...)
	return id, updated[max(len(updated)-keysPerBucket*keyEntrySize, 0):]
}

func keyExpired(id scheduler.RunID) bool { return time.Since(id.Time()) > keyLifetime }

func (q *apiRequest) idempotencyKey() string { return q.http.Header.Get("Idempotency-Key") }

// signalKey returns the idempotency key to use when sending a signal to a run. It is
// the request's key, hashed if that is too long or has invalid characters.
func (q *apiRequest) signalKey() string {
	key := q.idempotencyKey()
	if !isValidName(key) {
		return fmt.Sprintf("%x", sha256.Sum256([]byte(key)))
	}
	return key
}
