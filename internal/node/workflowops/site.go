package workflowops

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/store"
)

// checkNotAtSite rejects a feature whose data would stay at the run's site.
func (r *Service) checkNotAtSite(run *store.Run, feature string) (err error) {
	r.replica.View(func(st *store.State) {
		if st.GoesToSite(run.Spec) {
			err = fmt.Errorf("%s is not supported for a run that requires a site: %w", feature, store.ErrInvalid)
		}
	})
	return err
}

// CopyRetry returns the command with which a site retries its finished copy of a hub's run.
// Errors: [store.ErrConflict] if [Service.Retry] would refuse an ordinary run in that state.
func (r *Service) CopyRetry(ctx context.Context, id store.RunID) (*store.RunCommand, error) {
	c, err := r.FinishedRunCommand(ctx, id)
	if err != nil {
		return nil, err
	}
	if err := r.checkRetry(ctx, c.Row, nil); err != nil {
		return nil, err
	}
	return &c, r.checkCommand(&c)
}
