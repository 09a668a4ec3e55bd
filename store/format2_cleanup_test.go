package store_test

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

func TestFormat2_CleanupRecordsMatchGoldens(t *testing.T) {
	published := &store.Published{Value: []byte("1"), Fence: 2, Seq: 3}
	checkGoldens(t, store.Level2, map[string]record{
		"cleanup_step": &store.Step{
			Parent: id(1), Name: "refund", At: 1, UndoWithParent: true, Adoption: &store.Adoption{Owner: id(2), Path: []uint32{3, 4}},
		},
		"cleanup_steps": &store.Steps{
			Revoked: []store.RevokedLease{{Run: id(1), Fence: 2, Session: 3}}, StopBy: 4, HoldsKey: true, AtMostOnce: true,
			FailedCleanup: []store.FailedCleanup{{Run: id(5), Name: "refund", Undo: true}}, Published: published,
		},
		"late_steps":   &store.AddSteps{Run: id(1), Fence: 2, Late: &store.RunCommand{ID: id(1), AsOf: 3}},
		"forced_waits": &store.Waits{Forced: []store.RunID{id(1)}, ForcedIn: 2, Next: &store.Continuation{Run: id(3), Canceled: "canceled"}},
		"publish":      &store.AddSteps{Run: id(1), Fence: 2, Publish: published},
	})
}
