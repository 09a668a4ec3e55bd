package objstore_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"iter"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/backup/objstore"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/store/boltstore"
)

func TestMain(m *testing.M) { testmain.Run(m) }

// A memBucket is an in-memory bucket that fails the test if an object other than a
// heartbeat or the version in a manifest changes.
type memBucket struct {
	t                *testing.T
	readKeys         crypt.Keys
	snapshotInterval time.Duration // overrides that of policy
	retention        time.Duration // likewise

	hang, loseReplies, rejectSnapshots atomic.Bool

	reads atomic.Int64 // calls to Get and List

	mu       sync.Mutex
	objects  map[string][]byte
	archived sync.Map // keys of the objects in an archive storage class
}

var versionField = regexp.MustCompile(`^{"version":\d+`)

func withBucket(t *testing.T, test func(t *testing.T, b *memBucket)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { test(t, &memBucket{t: t, objects: make(map[string][]byte)}) })
}

func (*memBucket) String() string        { return "memory" }
func (*memBucket) CloseIdleConnections() {}

func (b *memBucket) wait(ctx context.Context) error {
	if b.hang.Load() {
		<-ctx.Done()
	}
	return ctx.Err()
}

func (b *memBucket) Put(ctx context.Context, key string, r io.Reader, _ int64) error {
	if err := b.wait(ctx); err != nil {
		return err
	}
	if b.rejectSnapshots.Load() && strings.Contains(key, "/snapshots/") {
		return errors.New("quota exceeded")
	}
	data, err := io.ReadAll(r)
	if old := b.swap(key, data); old != nil && !bytes.Equal(versionField.ReplaceAll(old, nil), versionField.ReplaceAll(data, nil)) && !strings.HasSuffix(key, "/heartbeat.json") {
		b.t.Errorf("object %s was changed", key)
	}
	if b.loseReplies.Load() {
		return errors.New("connection reset")
	}
	return err
}

// swap stores an object, or deletes it if data is nil, and returns the old contents.
func (b *memBucket) swap(key string, data []byte) (old []byte) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.archived.Delete(key)
	if old, b.objects[key] = b.objects[key], data; data == nil {
		delete(b.objects, key)
	}
	return old
}

func (b *memBucket) Get(_ context.Context, key string, offset int64) (io.ReadCloser, error) {
	b.reads.Add(1)
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.objects[key] == nil {
		return nil, fs.ErrNotExist
	}
	if _, archived := b.archived.Load(key); archived {
		return nil, objstore.ErrArchived
	}
	return io.NopCloser(bytes.NewReader(b.objects[key][offset:])), nil
}

// keys returns the sorted keys that contain a string.
func (b *memBucket) keys(containing string) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(b.objects)), func(key string) bool { return !strings.Contains(key, containing) })
}

func (b *memBucket) List(ctx context.Context, dir, after string, _ int) iter.Seq2[objstore.Object, error] {
	return func(yield func(objstore.Object, error) bool) {
		b.reads.Add(1)
		if err := b.wait(ctx); err != nil {
			yield(objstore.Object{}, err)
			return
		}
		for _, key := range b.keys(dir) {
			if key = dir + strings.SplitAfter(key[len(dir):], "/")[0]; key > after {
				_, archived := b.archived.Load(key)
				if after = key; !yield(objstore.Object{Key: key, Size: int64(len(b.get(key))), Archived: archived}, nil) {
					return
				}
			}
		}
	}
}

func (b *memBucket) Delete(_ context.Context, keys []string) error {
	for _, key := range keys {
		b.swap(key, nil)
	}
	return nil
}

var policy = objstore.UploadPolicy{SyncInterval: time.Second, SnapshotInterval: 5 * time.Minute, Retention: 10 * time.Minute}

func (b *memBucket) options(more ...scheduler.Option) []scheduler.Option {
	policy := policy
	policy.SnapshotInterval = cmp.Or(b.snapshotInterval, policy.SnapshotInterval)
	policy.Retention = cmp.Or(b.retention, policy.Retention)
	return append([]scheduler.Option{
		apitest.Quiet, apitest.TinyRunCache, scheduler.WithHandler(apitest.Echo, apitest.Echoes),
		apitest.Root.Offsite(func() backup.OffsiteUploader { return objstore.NewUploader(b, policy) }),
	}, more...)
}

// start starts a node and lets it upload its first snapshot.
func (b *memBucket) start(dir string, more ...scheduler.Option) *scheduler.Scheduler {
	b.t.Helper()
	s := apitest.Start(b.t, b.options(append(more, scheduler.WithDataDir(dir))...)...)
	time.Sleep(time.Millisecond)
	return s
}

func (b *memBucket) source() objstore.RestoreSource {
	return objstore.RestoreSource{Bucket: b, Keys: b.readKeys}
}

// restore returns the number of pending runs in a restored state.
func (b *memBucket) restore(history string, at time.Time) (int64, error) {
	plan, err := b.source().Open(b.t.Context(), history, at)
	if err != nil {
		return 0, err
	}
	db, err := boltstore.Open(b.t.TempDir(), boltstore.Options{})
	noError(b.t, err)
	defer db.Close()
	_, err = plan.Apply(b.t.Context(), db, nil)
	return db.Stats().LiveRuns, err
}

var latest time.Time

func (b *memBucket) wantRuns(history string, at time.Time, want int64) {
	b.t.Helper()
	if got, err := b.restore(history, at); err != nil || got != want {
		b.t.Errorf("restored %d runs with error %v, want %d", got, err, want)
	}
}

func (b *memBucket) wantObjects(containing string, want int) {
	b.t.Helper()
	if got := b.keys(containing); len(got) != want {
		b.t.Errorf("got objects %q, want %d", got, want)
	}
}

// enqueue adds n pending runs, each in its own chunk.
func enqueue(t *testing.T, s *scheduler.Scheduler, n int) {
	t.Helper()
	for range n {
		time.Sleep(time.Millisecond)
		apitest.Enqueue(t, s, apitest.Echo, "input", scheduler.In(1000*time.Hour))
		time.Sleep(policy.SyncInterval + time.Millisecond)
	}
}

// wantReason checks for a health reason, or for none if want is empty.
func wantReason(t *testing.T, s *scheduler.Scheduler, want string) {
	t.Helper()
	h := s.Health(t.Context())
	if got := strings.Join(h.Reasons, "\n"); !h.OK || !strings.Contains(got, want) || want == "" && got != "" {
		t.Errorf("got OK %v and reasons %q, want %q", h.OK, got, want)
	}
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
