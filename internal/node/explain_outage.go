package node

import (
	"context"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// silentWorkerNote returns text to append to the explanation of a run's state, if a
// disconnected remote worker holds the run, or the step that the explanation names.
func (r *RunService) silentWorkerNote(ctx context.Context, run *store.Run) string {
	var holder store.Session
	var timeout time.Duration
	r.replica.View(func(st *store.State) {
		if waitsForSteps(run) && !run.State.Final() {
			run, _ = st.OpenSteps(run)
		}
		if run != nil && run.State == store.Running && !run.AtSite() {
			holder, _ = st.Session(run.Session)
			timeout = time.Duration(dispatch.LeaseTimeout(st, &holder, run, int64(workerLossTimeout)))
		}
	})
	if timeout <= workerLossTimeout || r.replica.Historical() {
		return ""
	}

	silence, err := r.peers.silence(ctx, holder.ID)
	silence = silence.Round(time.Second)
	if err != nil || silence == 0 {
		return ""
	}
	return "; " + fmt.Sprintf(message.RunOnSilentWorker, holder.Node, silence, max(timeout-silence, 0))
}

// lateResultNote returns text to append to the explanation of a run that has a [store.KeptResult].
func lateResultNote(run *store.Run) string {
	if run.More == nil || len(run.More.Kept) == 0 {
		return ""
	}
	latest := run.More.Kept[len(run.More.Kept)-1]
	return "; " + fmt.Sprintf(message.RunHasLateResult, latest.Attempt.Worker)
}
