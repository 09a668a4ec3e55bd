package objstore_test

import (
	"context"
	"errors"
	"io"
	"iter"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/objstore"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// A faultyBucket ends every response early, with the result of fail.
type faultyBucket struct {
	*memBucket
	fail func(ctx context.Context) error
	dead string // objects whose keys contain this deliver nothing
}

type failingReader func() error

func (f failingReader) Read([]byte) (int, error) { return 0, f() }

func (b faultyBucket) Get(ctx context.Context, key string, offset int64) (io.ReadCloser, error) {
	r, err := b.memBucket.Get(ctx, key, offset)
	if err != nil {
		return nil, err
	}
	data, _ := io.ReadAll(r)
	n := len(data) / 2
	if strings.Contains(key, b.dead) {
		n = 0
	} else if n < 50 {
		return io.NopCloser(strings.NewReader(string(data))), nil
	}
	return io.NopCloser(io.MultiReader(strings.NewReader(string(data[:n])), failingReader(func() error { return b.fail(ctx) }))), nil
}

func (b faultyBucket) List(ctx context.Context, dir, after string, pageSize int) iter.Seq2[objstore.Object, error] {
	return func(yield func(objstore.Object, error) bool) {
		n := 0
		for o, err := range b.memBucket.List(ctx, dir, after, pageSize) {
			if n++; n > 2 && dir != "" {
				err = b.fail(ctx)
			}
			if !yield(o, err) || err != nil {
				return
			}
		}
	}
}

func TestSource_ResumesDownloads(t *testing.T) {
	for name, fail := range map[string]func(context.Context) error{
		"broken":  func(context.Context) error { return io.ErrUnexpectedEOF },
		"stalled": func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() },
	} {
		t.Run(name, func(t *testing.T) {
			withBucket(t, func(t *testing.T, b *memBucket) {
				b.runOnce(t.TempDir(), 5)
				db, err := boltstore.Open(t.TempDir(), boltstore.Options{})
				noError(t, err)
				defer db.Close()
				restore := func(dead string) error {
					plan, err := objstore.RestoreSource{Bucket: faultyBucket{b, fail, dead}}.Open(t.Context(), "", latest)
					if err == nil {
						_, err = plan.Apply(t.Context(), db, nil)
					}
					return err
				}

				if err := restore("no object"); err != nil || db.Stats().LiveRuns != 5 {
					t.Errorf("restored %d runs with error %v, want 5", db.Stats().LiveRuns, err)
				}
				for _, key := range []string{b.keys("/snapshots/")[0], b.keys("/log/")[1]} {
					if err := restore(key); err == nil || errors.Is(err, store.ErrCorrupt) || !strings.Contains(err.Error(), "download "+key) {
						t.Errorf("got %v, want a failed download of %s", err, key)
					}
				}
			})
		})
	}
}

// A slowDeleter deletes one object at a time, like Google Cloud Storage.
type slowDeleter struct {
	*memBucket
	perObject time.Duration
	failures  atomic.Int64
}

func (b *slowDeleter) Delete(ctx context.Context, keys []string) error {
	for _, key := range keys {
		if !clock.Sleep(ctx, b.perObject) {
			b.failures.Add(1)
			return ctx.Err()
		}
		b.swap(key, nil)
	}
	return nil
}

func TestLongRetention_SlowDeletesAreNotFailures(t *testing.T) {
	for perObject, finishes := range map[time.Duration]bool{2 * time.Second: true, 20 * time.Second: false} {
		t.Run(perObject.String(), func(t *testing.T) {
			withBucket(t, func(t *testing.T, b *memBucket) {
				slow := &slowDeleter{memBucket: b, perObject: perObject}
				p := objstore.UploadPolicy{SyncInterval: time.Second, SnapshotInterval: 10 * time.Minute, Retention: 10 * time.Minute}
				s := b.start(t.TempDir(), apitest.Root.Offsite(func() backup.OffsiteUploader { return objstore.NewUploader(slow, p) }))
				for range 400 {
					apitest.Enqueue(t, s, apitest.Echo, "input", scheduler.In(1000*time.Hour))
					time.Sleep(time.Second)
				}

				for range 35 {
					time.Sleep(time.Minute)
					wantReason(t, s, "")
				}
				if left := len(b.keys("/log/")); left > 380 || finishes != (slow.failures.Load() == 0) {
					t.Errorf("%d chunks remain after %d interrupted requests", left, slow.failures.Load())
				}
			})
		})
	}
}
