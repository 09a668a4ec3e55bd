package node

import (
	"cmp"
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// A KeyQuery identifies a run by its unique key.
type KeyQuery struct {
	Task, Key string

	// Tenant limits the search to one tenant's runs. If it is empty, a key that tenants
	// share matches in any tenant, and a per-tenant key only in the task's default tenant.
	Tenant string
}

// Validate returns [store.ErrInvalid] unless the names in q are well-formed.
func (q *KeyQuery) Validate() error {
	if err := runspec.CheckUnreservedName("task name", q.Task); err != nil {
		return err
	}
	if q.Tenant != "" {
		if err := runspec.CheckUnreservedName("tenant name", q.Tenant); err != nil {
			return err
		}
	}
	return runspec.CheckName("unique key", q.Key)
}

// FindByKey returns the unfinished run that holds a unique key, or else
// the run with that key that finished last. It catches up with the leader before it
// searches finished runs, unless ctx is [replica.Relaxed].
//
// Errors: [store.ErrNotFound], [store.ErrInvalid].
func (r *RunService) FindByKey(ctx context.Context, q KeyQuery) (store.RunID, error) {
	if err := q.Validate(); err != nil {
		return store.RunID{}, err
	}
	if err := r.replica.Read(ctx); err != nil {
		return store.RunID{}, err
	}

	search := r.newKeySearch(q)
	run := search.holder()
	if run == nil && !r.replica.SingleNode() && replica.HasDefaultConsistency(ctx) {
		// The key may have been taken through another node. Acting on an earlier run,
		// or on the absence of one, would be worse than the round trip.
		if err := r.replica.AwaitAllWrites(ctx); err != nil {
			return store.RunID{}, err
		}
		search = r.newKeySearch(q)
		run = search.holder()
	}
	if run != nil {
		return run.ID, nil
	}

	// A run that replaced the result has either finished during the search or is gone.
	for previous := new(store.Run); ; previous = run {
		var err error
		switch run, err = search.lastFinished(ctx); {
		case err != nil:
			return store.RunID{}, err
		case !run.State.Final() || !r.superseded(run):
			return run.ID, nil
		case run.ID == previous.ID && run.Index == previous.Index:
			return store.RunID{}, fmt.Errorf("the last run with this unique key is no longer retained: %w", store.ErrNotFound)
		}
	}
}

func (r *RunService) superseded(run *store.Run) (is bool) {
	r.replica.View(func(st *store.State) { is = st.Superseded(run) })
	return is
}

// A keySearch evaluates a [KeyQuery] against the local state.
type keySearch struct {
	KeyQuery
	runs  *RunService
	scope string // tenant whose per-tenant keys match
}

func (r *RunService) newKeySearch(q KeyQuery) keySearch {
	s := keySearch{KeyQuery: q, runs: r, scope: q.Tenant}
	if d := r.replica.TaskDefaults(q.Task); s.scope == "" && d != nil && d.Spec != nil {
		s.scope = d.Spec.Tenant
	}
	return s
}

// matches reports whether a run with the task and key belongs to the right tenant.
func (s *keySearch) matches(run *store.Run) bool {
	return run.Spec.Tenant == s.scope || s.Tenant == "" && !run.Spec.UniquePerTenant
}

// holder returns the unfinished run that holds the key, or nil.
func (s *keySearch) holder() (run *store.Run) {
	_, now := s.runs.replica.Now()
	perTenant := store.Spec{Tenant: s.scope, UniquePerTenant: true}
	s.runs.replica.View(func(st *store.State) {
		for _, key := range []string{perTenant.ScopeUnique(s.Key), s.Key} {
			id, _ := st.UniqueHolder(s.Task, key, now)
			if live := st.LiveRun(id); live != nil && s.matches(live) {
				run = live
				return
			}
		}
	})
	return run
}

// lastFinished searches the history. Listings are ordered by ID, but a run with an
// older ID finishes later if it was retried, or if its ID came from another clock. So
// the newest run only sets a lower bound on the finish time for a second listing.
func (s *keySearch) lastFinished(ctx context.Context) (*store.Run, error) {
	var last *store.Run
	for run, err := range s.runs.List(ctx, s.query()) {
		if err != nil {
			return nil, err
		}
		if s.isCandidate(run) {
			last = run
			break
		}
	}
	switch {
	case last == nil:
		return nil, fmt.Errorf("no run of the task has this unique key: %w", store.ErrNotFound)
	case !last.State.Final(): // enqueued or retried during the search
		return last, nil
	}

	later := s.query()
	later.Before, later.FinishedSince = last.ID, last.Finished
	for run, err := range s.runs.List(ctx, later) {
		if err != nil {
			return nil, err
		}
		if s.isCandidate(run) && cmp.Or(cmp.Compare(run.Finished, last.Finished), cmp.Compare(run.Index, last.Index)) > 0 {
			last = run
		}
	}
	return last, nil
}

// isCandidate excludes runs that continued as new, since their successor has the key.
func (s *keySearch) isCandidate(run *store.Run) bool {
	return s.matches(run) && run.Waits().ContinuedAs.IsZero()
}

func (s *keySearch) query() *store.Query {
	q := &store.Query{Tasks: []string{s.Task}, Unique: s.Key}
	if q.Wall, q.Elapsed = s.runs.replica.Now(); s.Tenant != "" {
		q.Tenants = []string{s.Tenant}
	}
	return q
}
