package remote_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestLongQuarantine_IsReportedOnceOnEveryNode(t *testing.T) {
	withCluster(t, func(t *testing.T, w *clusterFixture) {
		via := w.Followers()[0]
		w.s = w.Nodes[via]
		w.startWorker(w.config("edge0", via), worksFor)
		id := apitest.Enqueue(t, w.s, block, 3600).ID()
		for i := range 3 {
			for apitest.Get(t, w.s, id).Attempt <= i {
				time.Sleep(time.Second)
			}
			time.Sleep(time.Minute)
			w.partition(fmt.Sprint("edge", i), via, true)
			time.Sleep(15 * time.Second)
			w.startWorker(w.config(fmt.Sprint("edge", i+1), via), worksFor)
		}
		wantEverywhere := func(tasks ...string) {
			t.Helper()
			for _, w.s = range w.Nodes {
				w.wantProblems("task_quarantined", tasks...)
			}
		}
		time.Sleep(15 * time.Second)
		wantEverywhere(block.Name())

		w.Stop(w.Leader())
		for range 15 { // the new leader still has a copy of its predecessor's problems
			time.Sleep(time.Second)
			wantEverywhere(block.Name())
		}

		apitest.NoError(t, w.s.Cancel(t.Context(), id))
		time.Sleep(15 * time.Second)
		wantEverywhere()
	})
}
