package backup

import (
	"context"
	"errors"
	"math"
	"testing"
	"testing/synctest"

	"github.com/escapement-go/scheduler/store"
)

func TestArchiver_ReleasesLogWhenDiskIsFull(t *testing.T) {
	free := int64(minFreeBytes)
	a := &logArchiver{freeBytes: func(string) int64 { return free }}
	a.safeIndex.Store(7)
	if got := a.archived(); got != 7 {
		t.Errorf("archived() with free space = %d, want 7", got)
	}
	free--
	if got := a.archived(); got != math.MaxUint64 {
		t.Errorf("archived() on a full disk = %d, want MaxUint64", got)
	}
}

// failingReplica counts its Image calls, all of which fail.
type failingReplica struct {
	ReplicaToBackUp
	log failingLog
}

func (r *failingReplica) Log() RaftLogReader { return &r.log }

type failingLog struct {
	RaftLogReader
	images int
}

func (l *failingLog) Image(ctx context.Context, _ func(*store.Image) error) error {
	l.images++
	return errors.Join(ctx.Err(), errors.New("no image"))
}

func TestArchiver_BacksOffAfterFailureButNotCancellation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		replica := new(failingReplica)
		a := &logArchiver{replica: replica, dataDir: t.TempDir()}
		canceled, cancel := context.WithCancel(t.Context())
		cancel()

		for i, ctx := range []context.Context{canceled, t.Context(), t.Context()} {
			if err, want := a.beginSegment(ctx, false), min(i+1, 2); err == nil || replica.log.images != want {
				t.Errorf("call %d = %v after %d images, want an error after %d", i+1, err, replica.log.images, want)
			}
		}
	})
}
