package storageops

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"runtime"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup/archive"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/throttle"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
)

// A Past is the data of a node at an earlier time.
type Past struct {
	State    *store.State
	Storage  replica.Storage // read-only
	Eviction *store.Eviction // of State; may be nil
}

// WithoutHistory returns a Past that holds only state.
func WithoutHistory(state *store.State) *Past {
	return &Past{State: state, Storage: &pointInTimeStorage{Storage: memstore.New(memstore.Options{}), state: state}}
}

// At rebuilds the state as of time t from the log archive.
func (s *Service) At(ctx context.Context, t time.Time) (*Past, error) {
	all, err := s.openArchive(ctx, t)
	if err != nil {
		return nil, err
	}

	spill := newSpillFile(s.cfg.Dir)
	eviction := &store.Eviction{CacheBytes: cmp.Or(s.cfg.RunCache, store.DefaultCacheBytes), Source: spill, Spill: spill.put}
	from, common := all.Covering(t)
	state, index, err := from.State(s.throttle.Context(ctx), t, common, eviction, CheckViewSize)
	if err != nil {
		spill.discard()
		return nil, nodeerr.WithRemedy(nodeerr.StorageError(err), s.cfg.Backups.Dir)
	}
	return &Past{state, &pointInTimeStorage{Storage: s.replica.Storage(), upTo: index, state: state, wall: t.UnixNano(), eviction: eviction}, eviction}, nil
}

// Export writes an anonymized recording of a time range. If to is zero, the range ends now.
func (s *Service) Export(ctx context.Context, w io.Writer, from, to time.Time) error {
	if to.IsZero() {
		to = s.replica.Clock().Now()
	}
	if !from.Before(to) {
		return fmt.Errorf("end %s must be after start %s: %w", to.UTC().Format(time.RFC3339), from.UTC().Format(time.RFC3339), store.ErrInvalid)
	}
	all, err := s.openArchive(ctx, to)
	if err != nil {
		return err
	}
	return nodeerr.WithRemedy(nodeerr.StorageError(all.Record(s.throttle.Context(ctx), w, from, to, CheckViewSize)), s.cfg.Backups.Dir)
}

// maxViewRows limits the history rows that a historical view holds in memory to
// about 1 GiB.
const maxViewRows = 1 << 20

// openArchive opens the archive of past Raft log entries, first making sure that it
// includes the entries up to time t.
func (s *Service) openArchive(ctx context.Context, t time.Time) (*archive.Archive, error) {
	if err := s.replica.Read(ctx); err != nil {
		return nil, err
	}
	if s.cfg.Backups.Dir == "" {
		return nil, fmt.Errorf("viewing the scheduler's state at a past time requires --backup-dir (in Go, WithBackups): %w", store.ErrNotFound)
	}
	if now := s.replica.Clock().Now(); t.After(now) {
		return nil, fmt.Errorf("requested time %v is in the future: %w", t.UTC().Format(time.RFC3339), store.ErrInvalid)
	}
	return s.Backups.OpenArchive(ctx, t)
}

// CheckViewSize returns [cluster.ErrOverloaded] if st is too large for a historical view.
func CheckViewSize(st *store.State) error {
	if st.Unflushed() <= maxViewRows {
		return nil
	}
	return fmt.Errorf("loading the state as of that time would need more than 1 GiB of memory; use RestoreAt instead: %w",
		cluster.ErrOverloaded)
}

// newThrottle returns a budget of about a tenth of a CPU for work on the log archive.
// If GOMAXPROCS is greater than four, it returns nil, for no limit.
func newThrottle() *throttle.CPUBudget {
	if runtime.GOMAXPROCS(0) > 4 {
		return nil
	}
	return &throttle.CPUBudget{Pause: time.Millisecond}
}
