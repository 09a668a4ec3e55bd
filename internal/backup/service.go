// Package backup writes periodic backups of a replica and archives the Raft log
// between them, for point-in-time recovery. Package archive defines the files.
//
// Every restore creates a new cluster ID, and no two processes write the same object.
// Backups are compared by log position and the order of restores, never by time.
//
// Directories and buckets share their rules, each of which has one owner:
//
//   - [Custodian] selects the history to which a node writes.
//   - [Survey] selects the current history, which a restore reads.
//   - [Retention] selects the expired backups, and only [Collect] deletes them.
package backup

import (
	"context"
	"io"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/backup/parts"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/throttle"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// A ReplicaToBackUp is the node being backed up. [New] calls none of its methods.
type ReplicaToBackUp interface {
	ID() string
	ClusterID() string // empty until the first leader assigns it
	Log() RaftLogReader

	// WriteSnapshot writes a consistent snapshot and returns its log position. It may add
	// parts instead if w is a parts.Writer, which must then observe ctx itself.
	WriteSnapshot(ctx context.Context, w io.Writer) (store.Meta, error)
	// VerifySnapshot checks the integrity of a snapshot file.
	VerifySnapshot(path string) error
}

// RaftLogReader is the read-only subset of [cluster.Node] that backups use.
type RaftLogReader interface {
	Entries(after uint64, bytes int) (list []store.Entry, err error)
	Image(ctx context.Context, read func(*store.Image) error) error
	View(read func(*store.State))
	Status() cluster.Status
	Members() []cluster.Member
}

// Config configures a [Service].
type Config struct {
	Policy   Policy
	Keys     crypt.Keys
	DataDir  string // holds the Raft log and temporary files
	Clock    clock.Clock
	Logger   *slog.Logger
	Throttle *throttle.CPUBudget // paces archive verification; may be nil
}

// A Service maintains one node's backups and log archive. It is safe for
// concurrent use.
type Service struct {
	replica  ReplicaToBackUp
	policy   Policy
	keys     crypt.Keys
	clock    clock.Clock
	log      *slog.Logger
	throttle *throttle.CPUBudget
	archiver *logArchiver

	// Owned by the backup goroutine.
	verifiedParts    map[parts.Part]bool // of the last backup
	historyCheckedAt time.Time           // when all parts were last read
	inventory        *inventory          // nil until the first is taken
	reviewedAt       time.Time

	last atomic.Pointer[Status] // nil until the service runs
}

// New creates a service without starting it.
func New(r ReplicaToBackUp, cfg Config) *Service {
	return &Service{
		replica: r, policy: cfg.Policy, keys: cfg.Keys, clock: cfg.Clock, log: cfg.Logger, throttle: cfg.Throttle,
		archiver: &logArchiver{
			replica: r, clock: cfg.Clock, backupDir: cfg.Policy.Dir, keys: cfg.Keys, dataDir: cfg.DataDir, freeBytes: boltstore.Free, log: cfg.Logger,
			custodian: NewCustodian(DirSource{Dir: cfg.Policy.Dir}, cfg.Keys, cfg.Clock, cfg.Logger), patience: min(cfg.Policy.Every, time.Minute),
			started: make(chan struct{}), backupNeeded: make(chan struct{}, 1), stopped: make(chan struct{}), writeLock: make(chan struct{}, 1),
		},
	}
}

// Run archives the log and writes backups until ctx is done. Call it once.
func (s *Service) Run(ctx context.Context) {
	var wg sync.WaitGroup
	wg.Go(func() { s.archiver.run(ctx) })
	s.runBackups(ctx)
	wg.Wait()
}

// Archived returns the index up to which the Raft log may be truncated.
func (s *Service) Archived() uint64 { return s.archiver.archived() }

// Status returns the latest backup and the current problems.
func (s *Service) Status() (status Status, problems []health.Problem) {
	last := s.last.Load()
	if last == nil {
		return status, s.archiver.custodian.Problems()
	}
	status = *last
	status.Since, problems = s.archiver.status()
	if status.Error != "" {
		problems = slices.Insert(problems, 0, health.BackupFailed.New("", status.Error))
	}
	return status, append(problems, s.archiver.custodian.Problems()...)
}

// OpenArchive archives the log up to at least t and opens the archive.
func (s *Service) OpenArchive(ctx context.Context, t time.Time) (*archive.Archive, error) {
	if err := s.archiver.catchUpTo(ctx, t); err != nil {
		return nil, err
	}
	return archive.Open(s.Dir(), s.keys)
}

// Dir returns the subdirectory that has the node's backups.
func (s *Service) Dir() string { return s.archiver.dir() }

const (
	keyError    = "error"
	keyFile     = "file"
	keyHistory  = "history"
	keyLocation = "location"
	keyNext     = "next"
	keyReason   = "reason"
	keyTook     = "took"
)
