package reconcile

import (
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"
	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/store"
)

// declarationSum hashes the declared schedule sc to detect changes to it. stored is the
// existing schedule, or nil.
func declarationSum(stored, sc *store.Schedule, canary *store.Canary) uint64 {
	sum := store.Sum(sc, canary)
	// Keep a matching hash from an earlier release. Otherwise a library upgrade would look
	// like a schedule change, undoing manual edits and restarting reverted canaries.
	if stored != nil && stored.Declared != sum && stored.Declared == legacySum(sc, canary) {
		return stored.Declared
	}
	return sum
}

// legacySum hashes a schedule definition the way the first release (0.1.0) did.
func legacySum(sc *store.Schedule, canary *store.Canary) uint64 {
	spec := sc.Spec.Copy()
	spec.Zone = ""
	if spec.Retry.Attempts == store.Unlimited {
		spec.Retry.Attempts = math.MaxUint32
	}
	def := store.Schedule{
		ID: sc.ID, Trigger: sc.Trigger, Spec: spec, Input: sc.Input, Meta: sc.Meta, Overlap: sc.Overlap, QueueMax: sc.QueueMax,
		CatchUp: sc.CatchUp, MaxAge: sc.MaxAge, MaxCount: sc.MaxCount, Pace: sc.Pace, MaxRuns: sc.MaxRuns,
	}

	// Encoding these types cannot fail, nor can reading the result.
	b, _ := def.MarshalMsg(nil)
	n, rest, _ := msgp.ReadMapHeaderBytes(b)
	var fields [5][]byte
	for i := range fields {
		value, _ := msgp.Skip(rest)
		next, _ := msgp.Skip(value)
		fields[i], rest = rest[:len(rest)-len(next)], next
	}

	// The spec, now the second field, was the fifth.
	b = slices.Concat(msgp.AppendMapHeader(nil, n), fields[0], fields[2], fields[3], fields[4], fields[1], rest)
	if canary != nil {
		b, _ = canary.MarshalMsg(b)
	}
	return max(xxhash.Sum64(b), 1)
}
