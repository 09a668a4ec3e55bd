package replica

import (
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/store"
)

// Load returns run with its evicted parts, read from disk if needed. The
// result may be a newer version of the run. Errors: [store.ErrNotFound], [nodeerr.ErrCorrupt].
func (r *RunReader) Load(run *store.Run) (*store.Run, error) {
	run, err := loadRun(r.replica.raft.LoadPayloads, run)
	if err == nil && run == nil {
		err = store.ErrNotFound
	}
	return run, nodeerr.CallError(nodeerr.StorageError(err))
}

// A payloadLoader replaces runs with copies that include their on-disk payloads.
type payloadLoader func([]*store.Run) error

func loadRun(load payloadLoader, r *store.Run) (*store.Run, error) {
	if !r.Evicted() {
		return r, nil
	}
	runs := []*store.Run{r}
	if err := load(runs); err != nil {
		return nil, err
	}
	return runs[0], nil
}

// MatchRun returns r if it matches q, and otherwise nil. If r's payloads were
// evicted from memory, it loads them only when q searches for text, a cause or a
// worker, or when the caller requests them by setting withPayloads.
func MatchRun(load payloadLoader, r *store.Run, q *store.Query, withPayloads bool) (_ *store.Run, err error) {
	if r.Evicted() && (withPayloads || q.Text != "" || q.Cause != 0 || len(q.Workers) > 0) {
		resident := *q
		if resident.Text, resident.Cause, resident.Workers = "", 0, nil; !resident.Matches(r) {
			return nil, nil
		}
		r, err = loadRun(load, r)
	}
	if r == nil || !q.Matches(r) {
		return nil, err
	}
	return r, nil
}
