package objstore_test

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// A location is a backup directory or a bucket, with the same snapshot interval and retention.
type location struct {
	t      *testing.T
	source backup.RestoreSource
	opts   []scheduler.Option
	files  func() []string
	remove func(file string)
}

func inEachLocation(t *testing.T, test func(t *testing.T, l *location)) {
	t.Helper()
	t.Cleanup(threshold.Shrink(func(n int) int { return n - 1 })) // backups are incremental
	t.Run("bucket", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			b := &memBucket{t: t, objects: make(map[string][]byte)}
			test(t, &location{t, b.source(), b.options(), func() []string { return b.keys("") }, func(key string) { b.swap(key, nil) }})
		})
	})
	t.Run("directory", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			files := func() (paths []string) {
				noError(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
					if err == nil && !d.IsDir() {
						paths = append(paths, path)
					}
					return err
				}))
				return paths
			}
			opts := []scheduler.Option{apitest.Quiet, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithBackups(dir, policy.SnapshotInterval, 2)}
			test(t, &location{t, backup.DirSource{Dir: dir}, opts, files, func(path string) { noError(t, os.Remove(path)) }})
		})
	})
}

// start starts a node that enqueues n runs.
func (l *location) start(dir string, n int) *scheduler.Scheduler {
	l.t.Helper()
	s := apitest.Start(l.t, append(slices.Clone(l.opts), scheduler.WithDataDir(dir))...)
	time.Sleep(2500 * time.Millisecond)
	enqueue(l.t, s, n)
	return s
}

func (l *location) stop(s *scheduler.Scheduler) {
	l.t.Helper()
	apitest.Shutdown(l.t, s)
	time.Sleep(time.Second)
}

type restored struct {
	dir      string
	runs     int64
	meta     store.Meta
	warnings []string
}

func (l *location) restore() (r restored, err error) {
	plan, err := l.source.Open(l.t.Context(), "", latest)
	if err != nil {
		return r, err
	}
	r.dir, r.warnings = l.t.TempDir(), plan.Warnings
	_, err = storageops.CreateDataDir(r.dir, "", func(db *boltstore.Store) (storageops.Provenance, error) {
		if _, err := plan.Apply(l.t.Context(), db, nil); err != nil {
			return storageops.Provenance{}, err
		}
		img, err := db.Image()
		noError(l.t, err)
		r.runs, r.meta = db.Stats().LiveRuns, img.Meta
		return storageops.Provenance{Issued: plan.Issued}, nil
	})
	return r, err
}

func (l *location) wantRuns(want int64) restored {
	l.t.Helper()
	r, err := l.restore()
	if err != nil || r.runs != want {
		l.t.Fatalf("restored %d runs with error %v, want %d", r.runs, err, want)
	}
	return r
}

func TestLongLocation_ReturnToOldDirectoryBecomesCurrent(t *testing.T) {
	inEachLocation(t, func(t *testing.T, l *location) {
		old := t.TempDir()
		l.stop(l.start(old, 1))
		l.stop(l.start(l.wantRuns(1).dir, 1))
		s := l.start(old, 3)
		wantReason(t, s, "changes that the cluster lost")
		l.wantRuns(4)
	})
}

func TestLongLocation_FencesCopyOfRunningNode(t *testing.T) {
	inEachLocation(t, func(t *testing.T, l *location) {
		dir := t.TempDir()
		s := l.start(dir, 1)
		staging := l.start(apitest.CrashCopy(t, dir), 5)
		enqueue(t, s, 1)
		time.Sleep(time.Minute)
		wantReason(t, staging, "another process")
		wantReason(t, s, "")
		l.stop(s)
		time.Sleep(time.Minute)
		l.wantRuns(2)
	})
}

func TestLongLocation_CopyThatStartsFirstDestroysNothing(t *testing.T) {
	inEachLocation(t, func(t *testing.T, l *location) {
		dir := t.TempDir()
		l.stop(l.start(dir, 1))
		staging := l.start(apitest.CrashCopy(t, dir), 5)
		s := l.start(dir, 2)
		time.Sleep(6 * time.Minute)
		wantReason(t, s, "another instance")
		apitest.WantErr(t, "restore", apitest.ErrOf(l.restore()), scheduler.ErrInvalid)

		l.stop(staging)
		time.Sleep(2 * policy.Retention)
		wantReason(t, s, "changes that the cluster lost")
		l.wantRuns(3)
	})
}

func TestLongLocation_ReplacedHistoryExpires(t *testing.T) {
	inEachLocation(t, func(t *testing.T, l *location) {
		l.stop(l.start(t.TempDir(), 1))
		replaced := l.files()
		s := l.start(l.wantRuns(1).dir, 1)
		time.Sleep(3 * policy.Retention)
		wantReason(t, s, "")
		for _, file := range l.files() {
			if slices.Contains(replaced, file) && !strings.Contains(file, ".parts/") { // a bucket's lineage shares its parts
				t.Errorf("%s remains", file)
			}
		}
		l.wantRuns(2)
	})
}

func TestLongLocation_ReportsAndRewritesLostFiles(t *testing.T) {
	for name, lost := range map[string]string{"parts": ".parts/", "log": "log", "all": ""} {
		t.Run(name, func(t *testing.T) {
			inEachLocation(t, func(t *testing.T, l *location) {
				s := l.start(t.TempDir(), 1)
				finish(t, s, 5)
				time.Sleep(policy.SnapshotInterval + time.Minute)
				enqueue(t, s, 1)
				for _, file := range l.files() {
					if strings.Contains(file[max(strings.LastIndex(filepath.Dir(file), "/"), 0):], lost) {
						l.remove(file)
					}
				}
				time.Sleep(backup.CheckInterval + time.Minute)
				enqueue(t, s, 1)
				l.wantRuns(3)
				if name != "log" { // in a bucket, the next snapshot makes that log unnecessary before it is missed
					wantReason(t, s, "were removed")
				}
			})
		})
	}
}

// An instance is a data directory and the runs that its log has acknowledged.
type instance struct {
	dir   string
	acked []time.Time
	s     *scheduler.Scheduler // nil while stopped
}

func TestLongLocation_RandomOperatorActions(t *testing.T) {
	for seed := range uint64(thorough.Rounds(t, 2, 200)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inEachLocation(t, func(t *testing.T, l *location) { operate(t, l, rand.New(rand.NewPCG(seed, 0))) })
		})
	}
}

func operate(t *testing.T, l *location, random *rand.Rand) {
	all := []*instance{{dir: t.TempDir()}}
	work := func(in *instance) {
		if in.s == nil {
			in.s = l.start(in.dir, 0)
		}
		for range 1 + random.IntN(3) {
			in.acked = append(in.acked, time.Now().Add(time.Millisecond))
			enqueue(t, in.s, 1)
		}
	}
	stop := func(in *instance) {
		if in.s != nil {
			l.stop(in.s)
			in.s = nil
		}
	}

	// A restore must have the runs that one instance had acknowledged at the time that it names.
	restore := func() (*instance, restored) {
		r, err := l.restore()
		if err != nil {
			if !errors.Is(err, store.ErrInvalid) && !errors.Is(err, store.ErrNotFound) && !errors.Is(err, store.ErrCorrupt) {
				t.Fatalf("restore failed without a reason: %v", err)
			}
			return nil, r
		}
		for _, in := range all {
			acked := slices.DeleteFunc(slices.Clone(in.acked), func(at time.Time) bool { return at.UnixNano() > r.meta.Wall })
			if int64(len(acked)) == r.runs {
				return &instance{dir: r.dir, acked: acked}, r
			}
		}
		t.Fatalf("no instance had %d runs at %v", r.runs, time.Unix(0, r.meta.Wall))
		return nil, r
	}

	work(all[0])
	for range 12 {
		in := all[random.IntN(len(all))]
		action := []string{"work", "work", "stop", "copy", "restore", "replace", "delete", "wait"}[random.IntN(8)]
		t.Log(action, slices.Index(all, in))
		switch action {
		case "work":
			work(in)
		case "stop":
			stop(in)
		case "copy":
			all = append(all, &instance{dir: apitest.CrashCopy(t, in.dir), acked: slices.Clone(in.acked)})
		case "restore", "replace":
			if action == "replace" {
				stop(in)
			}
			if next, _ := restore(); next != nil {
				all = append(all, next)
				work(next)
			}
		case "delete":
			synctest.Wait()
			for _, file := range l.files() {
				if random.IntN(3) == 0 {
					l.remove(file)
				}
			}
		case "wait":
			time.Sleep(policy.SnapshotInterval + time.Minute)
		}
		synctest.Wait()
		restore()
	}

	// Whichever instance runs on alone is restored in full, unless someone is told.
	for _, in := range all {
		stop(in)
	}
	last := all[random.IntN(len(all))]
	work(last)
	time.Sleep(time.Minute)
	work(last)
	if next, r := restore(); (next == nil || len(next.acked) != len(last.acked)) && len(last.s.Health(t.Context()).Reasons) == 0 {
		t.Errorf("restored %d of %d runs from a healthy node's backups", r.runs, len(last.acked))
	}
}
