package boltstore_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/dirlock"
	"github.com/escapement-go/scheduler/internal/schedtable"
	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

var bulkOperation, otherOperation = store.RunID{15: 1}, store.RunID{15: 2}

// withBulkOperations turns some pauses and deletions into bulk ones, and undoes them.
func (w *scheduleWorkload) withBulkOperations(s *store.State, c *store.Command) {
	switch {
	case !s.AtLevel(store.Level7) || w.oneIn(2):
	case c.Pause != nil && c.Pause.Paused, c.Delete != nil && c.Delete.App == "":
		c.Operation = []store.RunID{bulkOperation, otherOperation}[w.rng.IntN(2)]
	case c.Schedule != nil && s.DeletedSchedule(c.Schedule.Schedule.ID) != nil:
		*c = store.Command{Kind: store.KindUndoSchedule, Undo: &store.UndoSchedule{ID: c.Schedule.Schedule.ID, Operation: bulkOperation}}
	}
}

func describeWithOperations(t *testing.T, s *store.State) []string {
	t.Helper()
	lines, now := describeSchedules(s), s.Meta().Elapsed
	tombstones := slices.Collect(storeops.Table.Tombstones(s, math.MaxInt64, now))
	if want := len(s.DeletedSchedules()); len(tombstones) != want {
		t.Fatalf("retention sees %d tombstones, want %d", len(tombstones), want)
	}
	for _, d := range tombstones {
		if sc := s.DeletedSchedule(d.ID); d.Deleted != sc.Deleted || d.Undoable != sc.Undoable(now) {
			t.Fatalf("got %+v for the tombstone %+v", d, sc)
		}
	}
	for _, operation := range []store.RunID{bulkOperation, otherOperation} {
		for page := s.OperationPage(operation, ""); len(page) > 0; {
			id, task, queue, tenant := page[0].Names()
			lines, page = append(lines, fmt.Sprint(operation, id, task, queue, tenant, page[0].Paused())), s.OperationPage(operation, id)
		}
	}
	return lines
}

// play applies entries of the workload, without flushing.
func (n *scheduleNode) play(w *scheduleWorkload, entries int) {
	for range entries {
		n.state.Apply(n.state.Meta().Index+1, 1, w.next(n.state))
	}
}

func (n *scheduleNode) apply(commands ...store.Command) {
	n.t.Helper()
	meta := n.state.Meta()
	results, _ := n.state.Apply(meta.Index+1, 1, &store.Batch{Level: meta.Level, Wall: meta.Wall, Elapsed: meta.Elapsed, Commands: commands})
	for _, res := range results {
		if res.Code != store.OK {
			n.t.Fatalf("got %+v", res)
		}
	}
}

// bucketRows returns a copy of a bucket's rows, or nil if it does not exist.
func (n *scheduleNode) bucketRows(name string) (rows map[string]string) {
	n.t.Helper()
	editDatabase(n.t, dirWith(n.t, mustRead(n.t, stateFile(n.dir))), func(tx *bbolt.Tx) error {
		b := tx.Bucket([]byte(name))
		if b == nil {
			return nil
		}
		rows = make(map[string]string)
		return b.ForEach(func(key, row []byte) error {
			rows[string(key)] = string(row)
			return nil
		})
	})
	return rows
}

func TestLongSchedules_MatchStateThatNeverPacks(t *testing.T) {
	shrinkThresholds(t)
	for seed := range uint64(2) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w, plain := newScheduleWorkload(seed, store.Level6), store.NewState()
			w.extend = w.withBulkOperations
			n, rng := newScheduleNode(t, enableScheduleScan), rand.New(rand.NewPCG(seed, 1))
			migrating, migrate := n.db, n.db.ScheduleMigration()

			for index := uint64(1); index <= 350; index++ {
				if index == 100 {
					w.level = store.Level7
				}
				data, err := store.EncodeBatch(nil, w.next(plain))
				noError(t, err)
				var results [2][]store.Result
				for i, s := range []*store.State{plain, n.state} {
					b, err := store.DecodeBatch(data)
					noError(t, err)
					results[i], _ = s.Apply(index, 1, b)
				}
				if diff := cmp.Diff(results[0], results[1]); diff != "" {
					t.Fatalf("results of entry %d (-want +got):\n%s", index, diff)
				}
				if !n.disturb(rng) {
					continue
				}

				if diff := cmp.Diff(describeWithOperations(t, plain), describeWithOperations(t, n.state)); diff != "" {
					t.Fatalf("after entry %d (-want +got):\n%s", index, diff)
				}
				if migrating != n.db {
					migrating, migrate = n.db, n.db.ScheduleMigration()
				}
				_, err = migrate(t.Context())
				noError(t, err)
			}

			n.restart()
			noError(t, n.db.Verify(t.Context()))
			if rows, paged := n.db.ScheduleForms(); rows == 0 || paged < 4*rows {
				t.Errorf("got %d schedules in rows and %d in pages, want only the large ones in rows", rows, paged)
			}
		})
	}
}

// Loading pages derives from templates what loading rows finds by decoding each schedule.
func TestImage_ScheduleScanMatchesSchedules(t *testing.T) {
	w, n := newScheduleWorkload(3, store.Level7), newScheduleNode(t, enableScheduleScan)
	w.extend = w.withBulkOperations
	for range 5 {
		n.play(w, 30)
		n.restart()
		img, err := n.db.Image()
		noError(t, err)
		storeops.Table.SetScheduleScan(img, nil)
		decoded := store.NewState()
		noError(t, decoded.Load(img))

		describe := func(s *store.State) []any {
			const all = 2 * workloadSchedules
			return []any{describeWithOperations(t, s), slices.Sorted(slices.Values(s.Attention().Unverified(all))), s.Attention().Groups(all)}
		}
		if diff := cmp.Diff(describe(decoded), describe(n.state)); diff != "" {
			t.Fatalf("-decoded +scanned:\n%s", diff)
		}
		if want := decoded.NumSchedules() + len(decoded.DeletedSchedules()); img.NumSchedules != want {
			t.Errorf("NumSchedules = %d, want %d", img.NumSchedules, want)
		}
	}
}

func TestSchedules_KeepTheirRowsAtLevel6(t *testing.T) {
	n := newScheduleNode(t, nil)
	n.play(newScheduleWorkload(1, store.Level6), 20)
	n.flush()
	noError(t, n.db.MaintainNow(t.Context()))

	rows := n.bucketRows("schedules")
	for ref := range n.state.Schedules() {
		sc := ref.Schedule()
		if want, _ := sc.MarshalMsg(nil); !strings.HasSuffix(rows["\x00"+sc.ID], string(want)) {
			t.Errorf("schedule %q has no row with its encoding", sc.ID)
		}
	}
	if n.bucketRows("slots") != nil || n.bucketRows("definitions") != nil {
		t.Error("the file has buckets that level 6 lacks")
	}
}

// pagedNode returns a node with n ordinary schedules, which are due.
func pagedNode(t *testing.T, n int) (*scheduleNode, *scheduleWorkload) {
	t.Helper()
	w, node := newScheduleWorkload(1, store.Level7), newScheduleNode(t, enableScheduleScan)
	node.play(w, 1)
	for i := range n {
		node.apply(store.Command{Kind: store.KindPutSchedule, Schedule: &store.PutSchedule{Next: w.now + 1, Schedule: store.Schedule{
			ID: fmt.Sprint("customer-", i), Trigger: store.Trigger{Kind: store.TriggerEvery, Every: int64(time.Hour)},
			Spec:  &store.Spec{Task: "bill", Queue: "default", Tenant: fmt.Sprint("tenant-", i, ".")},
			Input: fmt.Appendf(nil, `{"name-%d.":"value-%d."}`, i/2, i),
		}}})
	}
	node.flush()
	return node, w
}

func TestSchedules_TickRewritesNoDefinition(t *testing.T) {
	n, w := pagedNode(t, 40)
	definitions, slots := n.bucketRows("definitions"), n.bucketRows("slots")
	for range 3 { // tick, lease and report
		if sc := n.state.Schedule("customer-7"); len(sc.Live) == 0 {
			n.apply(w.tick(sc))
		} else {
			n.apply(w.advance(n.state.LiveRun(sc.Live[0])))
		}
		n.restart()
		if !cmp.Equal(definitions, n.bucketRows("definitions")) || cmp.Equal(slots, n.bucketRows("slots")) {
			t.Fatal("want the same definitions and other slots")
		}
	}
	if sc := n.state.Schedule("customer-7"); sc.Fired != 1 || len(sc.Live) > 0 {
		t.Errorf("got %+v, want one finished run", sc)
	}
}

func TestPurge_LeavesNothingOfDeletedSchedulesInPages(t *testing.T) {
	n, _ := pagedNode(t, 40)
	secrets := []string{"tenant-0.", "value-0.", "tenant-2.", "value-2.", "name-1."} // the first of a page, and a template
	inFile := func(secret string) bool { return bytes.Contains(mustRead(t, stateFile(n.dir)), []byte(secret)) }
	for _, id := range []string{"customer-0", "customer-2", "customer-3"} {
		n.apply(store.Command{Kind: store.KindDeleteSchedule, Delete: &store.DeleteSchedule{ID: id}, Operation: bulkOperation})
	}
	n.flush()
	for _, secret := range secrets {
		if !strings.Contains(fmt.Sprint(n.bucketRows("definitions")), secret) {
			t.Errorf("a tombstone that can be undone lacks %q", secret)
		}
	}

	n.apply(store.Command{Kind: store.KindPurge, Purge: &store.Purge{Schedules: true}})
	n.flush()
	noError(t, n.db.Purge(t.Context()))
	if left := slices.DeleteFunc(secrets, func(s string) bool { return !inFile(s) }); len(left) > 0 || !inFile("name-0.") {
		t.Errorf("the file has %q, want only the data of the other schedules", left)
	}
}

func TestCommit_RemovesPagedScheduleWithoutVersions(t *testing.T) {
	n, _ := pagedNode(t, 40)
	meta := n.state.Meta()
	meta.Index++
	mustCommit(t, n.db, &store.Flush{Meta: meta, Schedules: map[string]*store.Schedule{"customer-35": nil, "unknown": nil}})
	noError(t, n.db.Close())
	n.open(nil)
	if n.state.NumSchedules() != 39 || n.state.Schedule("customer-35") != nil {
		t.Errorf("got %d schedules, want all but the removed one", n.state.NumSchedules())
	}
}

func TestCorruption_OfSchedulePagesIsDetected(t *testing.T) {
	source, w := pagedNode(t, 70)
	key := []byte{7: 1} // the page of customer-40
	stale := map[string][]byte{}
	for _, bucket := range []string{"slots", "definitions"} {
		stale[bucket] = []byte(source.bucketRows(bucket)[string(key)])
	}
	source.apply(w.tick(source.state.Schedule("customer-41")), store.Command{Kind: store.KindPauseSchedule, Pause: &store.PauseSchedule{ID: "customer-42", Paused: true}})
	source.flush()
	file := mustRead(t, stateFile(source.dir))
	source.apply(w.tick(source.state.Schedule("customer-40")))
	next := source.state.TakeFlush()

	for bucket, old := range stale {
		for name, corrupt := range map[string]func(row []byte) []byte{
			"flipped bit": func(row []byte) []byte { row[len(row)/2] ^= 4; return row },
			"stale row":   func([]byte) []byte { return old },
			"cut short":   func(row []byte) []byte { return boltstore.Reseal(key, row[:len(row)-3]) },
			"missing row": func([]byte) []byte { return nil },
		} {
			t.Run(bucket+"/"+name, func(t *testing.T) {
				dir := dirWith(t, file)
				editDatabase(t, dir, func(tx *bbolt.Tx) error {
					b := tx.Bucket([]byte(bucket))
					if row := corrupt(bytes.Clone(b.Get(key))); row != nil {
						return b.Put(key, row)
					}
					return b.Delete(key)
				})
				s, err := boltstore.Open(dir, boltstore.Options{})
				if errors.Is(err, store.ErrCorrupt) {
					return
				}
				noError(t, err)
				defer s.Close()
				storebridge.Bolt[dirlock.Lock](s).EnableScheduleScan()

				// A commit may fail, but must not hide the corruption.
				for range 2 {
					img, err := s.Image()
					noError(t, err)
					_, _, backupErr := s.Backup(new(bytes.Buffer))
					for reader, err := range map[string]error{
						"Load": store.NewState().Load(img), "Schedules": img.Schedules(func([]byte) error { return nil }),
						"Verify": s.Verify(t.Context()), "Backup": backupErr, "Purge": s.Purge(t.Context()),
					} {
						if !errors.Is(err, store.ErrCorrupt) {
							t.Errorf("%s: got %v, want ErrCorrupt", reader, err)
						}
					}
					if err := s.Commit(next, nil); err != nil && !errors.Is(err, store.ErrCorrupt) {
						t.Errorf("Commit: got %v, want ErrCorrupt or none", err)
					}
				}
			})
		}
	}
}

// upgradedNode returns a node that has just reached level 7 with all its schedules in rows.
func upgradedNode(t *testing.T) *scheduleNode {
	t.Helper()
	w, n := newScheduleWorkload(2, store.Level6), newScheduleNode(t, enableScheduleScan)
	n.play(w, 25)
	n.flush()
	w.level = store.Level7
	n.play(w, 1)
	n.flush()
	return n
}

func migrateSchedules(t *testing.T, s *boltstore.Store, after func()) {
	t.Helper()
	for step, more := s.ScheduleMigration(), true; more; after() {
		var err error
		more, err = step(t.Context())
		noError(t, err)
	}
}

func TestLongScheduleMigration_SurvivesCrashAtEveryStep(t *testing.T) {
	shrinkThresholds(t)
	n := upgradedNode(t)
	want := describeSchedules(n.state)
	total, _ := n.db.ScheduleForms()

	var crashes [][]byte
	migrateSchedules(t, n.db, func() { crashes = append(crashes, mustRead(t, stateFile(n.dir))) })
	large, _ := n.db.ScheduleForms()
	if len(crashes) < 10 || large == 0 || large > total/8 {
		t.Fatalf("%d steps left %d of %d rows, want many steps and a few rows", len(crashes), large, total)
	}

	for i, file := range crashes {
		// A power loss during a step leaves the commit before it.
		for _, torn := range []bool{false, true} {
			if torn {
				file = slices.Concat(crashes[max(i-1, 0)][:2*pageSize], file[2*pageSize:])
			}
			crashed := &scheduleNode{t: t, setUp: n.setUp, dir: dirWith(t, file)}
			crashed.open(nil)
			got := describeSchedules(crashed.state)
			if !torn && i%8 == 0 {
				migrateSchedules(t, crashed.db, func() {})
				crashed.restart()
				if rows, paged := crashed.db.ScheduleForms(); rows != large || paged != total-large || !slices.Equal(got, describeSchedules(crashed.state)) {
					t.Errorf("resuming after step %d changed schedules, or left %d in rows and %d in pages", i, rows, paged)
				}
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Fatalf("after step %d (-want +got):\n%s", i, diff)
			}
			noError(t, errors.Join(crashed.db.Verify(t.Context()), crashed.db.Close()))
		}
	}
}

func TestScheduleMigration_WaitsForImageAndReportsProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := upgradedNode(t)
		total, _ := n.db.ScheduleForms()
		reports := make(chan [2]int, 2) // the start and the end
		ctx, cancel := context.WithCancel(schedtable.WithMigrationProgress(t.Context(), func(done, total int) { reports <- [2]int{done, total} }))
		defer cancel()

		img, err := n.db.Image()
		noError(t, err)
		read := 0
		noError(t, img.Schedules(func([]byte) error {
			if read == 0 {
				go n.db.Maintain(ctx, func(err error) { t.Error(err) })
				time.Sleep(time.Minute)
			}
			read++
			return nil
		}))
		if _, paged := n.db.ScheduleForms(); read != total || paged > 0 {
			t.Errorf("read %d of %d schedules while %d were moved, want all and none", read, total, paged)
		}

		got := [][2]int{<-reports, <-reports}
		_, paged := n.db.ScheduleForms()
		if want := [][2]int{{0, paged}, {paged, paged}}; !slices.Equal(got, want) || paged == 0 {
			t.Errorf("got reports %v, want %v", got, want)
		}
	})
}

func enableScheduleScan(db any) { storebridge.Bolt[dirlock.Lock](db).EnableScheduleScan() }
