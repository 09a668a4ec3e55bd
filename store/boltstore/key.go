package boltstore

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// Top-level buckets. A nested bucket has the path "parent/name".
const (
	metaBucket   = "meta"
	configBucket = "config"
	sumsBucket   = "sums"

	runsBucket      = "runs"
	schedulesBucket = "schedules"
	queuesBucket    = "queues"
	sessionsBucket  = "sessions"
	uniquesBucket   = "uniques"
	pacesBucket     = "paces"
	tasksBucket     = "tasks"
	segmentsBucket  = "segments"
	calendarsBucket = "calendars"
	recordsBucket   = "records"
	versionsBucket  = "versions"
	arrivalsBucket  = "arrivals"

	historyBucket = "history"
	ticksBucket   = "ticks"
	journalBucket = "journal"

	// The buckets that describe sealed files exist only once there is such a file.
	sealedBucket = "sealed"
	countsBucket = "counts"

	// The buckets with pages of schedules exist only from format level 7.
	definitionsBucket = "definitions"
	slotsBucket       = "slots"

	talliesBucket = "tallies" // a cache of earlier releases, which require the bucket
)

// liveBuckets lists the buckets that hold the current state, as opposed to history.
// Each stores its rows directly, without nested buckets, and has one checksum.
var liveBuckets = []string{
	runsBucket, schedulesBucket, queuesBucket, sessionsBucket, uniquesBucket, tasksBucket, segmentsBucket,
	calendarsBucket, recordsBucket, versionsBucket, arrivalsBucket, pacesBucket,
}

// parentBuckets lists the top-level buckets whose rows are stored in nested buckets.
// Checksums are kept for each nested bucket, not for the parent.
var parentBuckets = []string{historyBucket, ticksBucket, journalBucket}

func topBuckets() []string {
	return slices.Concat([]string{metaBucket, configBucket, sumsBucket, talliesBucket}, liveBuckets, parentBuckets)
}

// The keys of the meta and config buckets.
var (
	formatKey = []byte("format")
	stateKey  = []byte("state")
	totalsKey = []byte("totals")
	configKey = []byte("configuration")
)

// splitPath splits a bucket path. child is "" for a top-level bucket.
func splitPath(path string) (parent, child string) {
	parent, child, _ = strings.Cut(path, "/")
	return parent, child
}

func displayPath(path string) string {
	parent, child := splitPath(path)
	switch {
	case child == "":
		return parent
	case parent == journalBucket && len(child) == 8:
		return fmt.Sprintf("%s/%d", parent, binary.BigEndian.Uint64([]byte(child)))
	case len(child) == 8:
		period, part := parseSegmentName([]byte(child))
		return fmt.Sprintf("%s/%d.%d", parent, period, part)
	}
	return fmt.Sprintf("%s/%x", parent, child)
}

func segmentPath(k store.SegmentKey) string {
	parent := historyBucket
	if k.Kind == store.TickSegment {
		parent = ticksBucket
	}
	name := segmentName(k.Time, k.Part)
	return parent + "/" + string(name[:])
}

func segmentName(period, part uint32) (name [8]byte) {
	binary.BigEndian.PutUint32(name[:], period)
	binary.BigEndian.PutUint32(name[4:], part)
	return name
}

func parseSegmentName(name []byte) (period, part uint32) {
	return binary.BigEndian.Uint32(name), binary.BigEndian.Uint32(name[4:])
}

// maxStringKey is the length above which a key is hashed, since bbolt limits keys.
const maxStringKey = 512

// stringKey returns a valid bbolt key for any string, including empty and long ones.
func stringKey(s string) []byte {
	if len(s) > maxStringKey {
		h := sha256.Sum256([]byte(s))
		return append([]byte{1}, h[:]...)
	}
	return append([]byte{0}, s...)
}

func numberKey(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

func versionKey(k store.VersionKey) []byte {
	return binary.BigEndian.AppendUint64(numberKey(k.Number), k.Version)
}

func segmentKey(k store.SegmentKey) []byte {
	b := append(make([]byte, 0, 9), byte(k.Kind))
	b = binary.BigEndian.AppendUint32(b, k.Time)
	return binary.BigEndian.AppendUint32(b, k.Part)
}

// tickKey returns the database key of a schedule's tick record whose last tick is at
// time to. Keys sort by schedule, then by time. On a tie, a backfill sorts last.
func tickKey(schedule uint64, to int64, backfill bool) (key [17]byte) {
	binary.BigEndian.PutUint64(key[:], schedule)
	binary.BigEndian.PutUint64(key[8:], uint64(to)^1<<63)
	if backfill {
		key[16] = 1
	}
	return key
}

// runKeyAt returns the lowest run ID with the given Unix time in ms.
func runKeyAt(ms int64) (key [16]byte) {
	ms = min(max(ms, 0), 1<<48-1)
	binary.BigEndian.PutUint64(key[:], uint64(ms)<<16)
	return key
}

// lastRunKey is above all keys of runs.
var lastRunKey = [16]byte(bytes.Repeat([]byte{0xff}, 16))

// keyTime returns the Unix time in ms embedded in a run ID.
func keyTime(key []byte) int64 { return int64(binary.BigEndian.Uint64(key) >> 16) }

func displayKey(key []byte) string {
	if slices.ContainsFunc(key, func(b byte) bool { return b < ' ' || b > '~' }) {
		return hex.EncodeToString(key)
	}
	return string(key)
}
