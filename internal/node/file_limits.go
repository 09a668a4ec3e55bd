package node

import (
	"context"
	"encoding/json"
	"errors"
	"hash/crc32"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

const (
	// fileLimitsOwner is not the application, which therefore does not prune these settings.
	fileLimitsOwner = "commands file"

	fileLimitsSpace = "escapement.file-limits" // a fileLimitsRecord by node ID
)

// fileLimits stores the queues and tenants of a commands file, and reports or prunes those
// that have left it.
//
// Each node may have a file of its own, so it records the names that it declares. Settings
// are undeclared only if the names of every member are known, and none has theirs.
type fileLimits struct {
	replica    *replica.Replica
	log        *slog.Logger
	generation uint64

	undeclared atomic.Pointer[[]string] // stored names

	// What the last review saw. Owned by the goroutine that follows the feed.
	reviewedSet     *HandlerSet
	reviewedRecords []uint64
}

// A fileLimitsRecord lists what a node's commands file declares.
type fileLimitsRecord struct {
	Digest string   `json:"digest"` // of the file; empty without one
	Names  []uint32 `json:"names"`  // hashed to fit a record; a collision only keeps settings
}

func hashName(q *store.Queue) uint32 { return crc32.ChecksumIEEE([]byte(q.Name)) }

func (s *HandlerSet) limits() []store.Queue {
	return slices.Concat(slices.Collect(maps.Values(s.Queues)), slices.Collect(maps.Values(s.Tenants)))
}

// declare stores the queues and tenants of set. It records their names first, so that no
// other node prunes them.
func (l *fileLimits) declare(ctx context.Context, set *HandlerSet) error {
	// With a full record table, this node's names are unknown and nothing is pruned.
	if err := l.record(ctx, set); err != nil && !errors.Is(err, store.ErrConflict) {
		return err
	}
	return l.replica.DeclareQueues(ctx, set.limits(), fileLimitsOwner, l.generation, l.log)
}

func (l *fileLimits) record(ctx context.Context, set *HandlerSet) error {
	if l.replica.SingleNode() {
		return nil
	}
	if err := l.replica.AwaitAllWrites(ctx); err != nil {
		return err
	}

	record := fileLimitsRecord{Digest: set.Digest}
	for _, q := range set.limits() {
		record.Names = append(record.Names, hashName(&q))
	}
	slices.Sort(record.Names)
	return l.replica.UpdateRecord(ctx, fileLimitsSpace, l.replica.ID(), func([]byte) ([]byte, error) { return json.Marshal(record) })
}

// review finds the undeclared settings, and removes them if set prunes. It does nothing
// unless a member's file or the membership has changed.
func (l *fileLimits) review(ctx context.Context, set *HandlerSet) error {
	records := []uint64{l.replica.Record(fileVersionsSpace, commandsFile.Name).Version}
	for _, id := range l.replica.OtherNodes() {
		records = append(records, l.replica.Record(fileLimitsSpace, id).Version)
	}
	if set == l.reviewedSet && slices.Equal(records, l.reviewedRecords) {
		return nil
	}
	if err := l.replica.AwaitAllWrites(ctx); err != nil {
		return err
	}

	stored := l.replica.StoredQueues() // before the names, which declare writes first
	declared, complete := l.declaredNames(set)
	isUndeclared := func(q *store.Queue) bool { return complete && l.owns(q) && !declared[hashName(q)] }
	if set.Prune {
		if err := l.replica.PruneQueues(ctx, replica.PrunableQueues(stored, isUndeclared), l.generation, l.log); err != nil {
			return err
		}
		if err := l.replica.AwaitAllWrites(ctx); err != nil {
			return err
		}
	}

	var names []string
	for i := range stored {
		if isUndeclared(&stored[i]) {
			names = append(names, stored[i].Name)
		}
	}
	l.undeclared.Store(&names)
	for _, p := range l.problems() {
		l.log.Warn("settings are no longer declared but still apply", keyReason, p.Reason)
	}
	l.reviewedSet, l.reviewedRecords = set, records
	return nil
}

// declaredNames returns the hashed names in set and in the files of the other members.
// complete is false if one has not recorded its current file, as older releases do not.
func (l *fileLimits) declaredNames(set *HandlerSet) (names map[uint32]bool, complete bool) {
	names = make(map[uint32]bool)
	for _, q := range set.limits() {
		names[hashName(&q)] = true
	}

	loaded := decodeFileHistory(l.replica.Record(fileVersionsSpace, commandsFile.Name).Data).Nodes
	for _, id := range l.replica.OtherNodes() {
		var record fileLimitsRecord
		recorded := json.Unmarshal(l.replica.Record(fileLimitsSpace, id).Data, &record) == nil
		hasNoFile := recorded && record.Digest == ""
		if record.Digest != loaded[id] && !hasNoFile {
			return nil, false
		}
		for _, name := range record.Names {
			names[name] = true
		}
	}
	return names, true
}

// owns reports whether q has settings from a commands file that nobody has changed since.
func (l *fileLimits) owns(q *store.Queue) bool {
	return q.App == fileLimitsOwner && q.Gen <= l.generation && q.FromDeclaration()
}

// problems describes the undeclared settings that still apply. It is safe for concurrent use.
func (l *fileLimits) problems() (problems []health.Problem) {
	names := l.undeclared.Load()
	if names == nil {
		return nil
	}
	for _, name := range *names {
		q := &l.replica.Queue(name).Queue
		switch tenant, isTenant := q.OfTenant(); {
		case !l.owns(q):
		case isTenant:
			problems = append(problems, health.TenantUndeclared.New("tenant/"+tenant, tenant))
		default:
			problems = append(problems, health.QueueUndeclared.New("queue/"+name, name))
		}
	}
	return health.Summarize(problems, health.MoreUndeclaredLimits)
}
