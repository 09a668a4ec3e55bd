package backup_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/internal/backup"
)

func hour(n int) time.Time { return time.Date(2026, 3, 1, n, 0, 0, 0, time.UTC) }

// newSeries returns a series with a snapshot at each of the hours, which are also their log indexes.
func newSeries(writer string, hours ...int) *backup.Series {
	s := &backup.Series{Writer: writer, Branch: new(backup.Branch)}
	for _, n := range hours {
		s.Snapshots = append(s.Snapshots, backup.Snapshot{Name: fmt.Sprint(writer, "/snapshot", n), Time: hour(n), Index: uint64(n)})
	}
	return s
}

// A fakeLocation has a manifest, a shared part and an unused one for each series, and a part
// and a preceding log file for each snapshot.
type fakeLocation struct {
	series  []*backup.Series
	files   map[string]bool
	failing func(key string) bool
}

func newFakeLocation(series ...*backup.Series) *fakeLocation {
	l := &fakeLocation{series: series, files: make(map[string]bool), failing: func(string) bool { return false }}
	for _, s := range series {
		l.files[s.Writer+"/manifest"], l.files[s.Writer+"/part-shared"], l.files[s.Writer+"/part-unused"] = true, true, true
		for _, snapshot := range s.Snapshots {
			for _, kind := range []string{"/snapshot", "/part", "/log"} {
				l.files[fmt.Sprint(s.Writer, kind, snapshot.Index)] = true
			}
		}
	}
	return l
}

func (l *fakeLocation) Delete(_ context.Context, keys []string) error {
	for _, key := range keys {
		if l.failing(key) {
			return errors.New("permission denied")
		}
		delete(l.files, key)
	}
	return nil
}

func (*fakeLocation) LogBefore(_ context.Context, s *backup.Series, index uint64) (keys []string, _ error) {
	for _, snapshot := range s.Snapshots {
		if snapshot.Index <= index {
			keys = append(keys, fmt.Sprint(s.Writer, "/log", snapshot.Index))
		}
	}
	return keys, nil
}

func (l *fakeLocation) Parts(context.Context, []*backup.Series) (backup.PartListing, error) {
	listing := backup.PartListing{Listed: make(map[string][]string)}
	for _, s := range l.series {
		for _, key := range l.keys(s.Writer + "/part") {
			listing.Stored = append(listing.Stored, backup.StoredPart{Key: key, Name: key, Writer: s})
		}
		for _, snapshot := range s.Snapshots {
			listing.Listed[snapshot.Name] = []string{s.Writer + "/part-shared", fmt.Sprint(s.Writer, "/part", snapshot.Index)}
		}
	}
	return listing, nil
}

func (l *fakeLocation) Remove(ctx context.Context, s *backup.Series) error {
	return l.Delete(ctx, []string{s.Writer + "/manifest"})
}

func (l *fakeLocation) keys(containing string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(l.files)), func(key string) bool { return !strings.Contains(key, containing) })
}

func (l *fakeLocation) collect(t *testing.T, r backup.Retention, now time.Time) error {
	t.Helper()
	return backup.Collect(t.Context(), l, l.series, r.Plan(l.series, now))
}

func (l *fakeLocation) want(t *testing.T, containing, want string) {
	t.Helper()
	if diff := cmp.Diff(strings.Fields(want), l.keys(containing)); diff != "" {
		t.Errorf("files with %q (-want +got):\n%s", containing, diff)
	}
}

func TestRetention_KeepsWhatTheWindowBuildsOn(t *testing.T) {
	first, second, own, held := newSeries("first", 1), newSeries("second", 2, 3, 5), newSeries("own", 8), newSeries("held", 1, 2)
	second.Parent, second.Start, own.Parent, own.Start = first, 1, second, 4 // own lacks the entry at 5
	own.Own, own.Settled = true, true
	first.Branch.Superseded, second.Branch.Superseded, *held.Branch = true, true, backup.Branch{Superseded: true, Held: true}

	l := newFakeLocation(first, second, held, own)
	if err := l.collect(t, backup.Retention{Window: 3 * time.Hour}, hour(9)); err != nil {
		t.Fatal(err)
	}
	l.want(t, "first/", "")
	l.want(t, "snapshot", "held/snapshot2 own/snapshot8 second/snapshot3 second/snapshot5")
	l.want(t, "log", "own/log8 second/log5")
	l.want(t, "own/part", "own/part-shared own/part8")
	l.want(t, "unused", "held/part-unused second/part-unused") // they may be uploading
}

func TestRetention_LimitsOwnSnapshotsAndExpiresDepartedNodes(t *testing.T) {
	own, member, gone, recent, kept := newSeries("own", 5, 6, 7), newSeries("member", 1, 2, 3), newSeries("gone", 1), newSeries("recent", 1), newSeries("kept", 1)
	own.Own, own.Settled = true, true
	gone.Departed, gone.LastWrite, recent.Departed, recent.LastWrite = true, hour(5), true, hour(6)
	*kept.Branch = backup.Branch{Superseded: true, Kept: true}
	retention := backup.Retention{Window: 2 * time.Hour, Keep: 2, Every: time.Hour}

	l := newFakeLocation(member, gone)
	if err := l.collect(t, retention, hour(20)); err != nil {
		t.Fatal(err)
	}
	l.want(t, "gone/snapshot", "gone/snapshot1") // this node has no backup yet

	l = newFakeLocation(own, member, gone, recent, kept)
	if err := l.collect(t, retention, hour(20)); err != nil {
		t.Fatal(err)
	}
	l.want(t, "gone/", "")
	l.want(t, "snapshot", "kept/snapshot1 member/snapshot1 member/snapshot2 member/snapshot3 own/snapshot6 own/snapshot7 recent/snapshot1")
}

func TestRetention_ExtraBackupsDoNotEvictOldOnes(t *testing.T) {
	own := newSeries("own", 0, 24, 48, 72, 96, 97, 98, 99, 100, 101)
	own.Own = true
	l := newFakeLocation(own)
	if err := l.collect(t, backup.Retention{Keep: 5, Every: 24 * time.Hour}, hour(101)); err != nil {
		t.Fatal(err)
	}
	l.want(t, "snapshot", "own/snapshot101 own/snapshot24 own/snapshot48 own/snapshot72 own/snapshot96")
}

func TestCollect_FailureLeavesEverySnapshotComplete(t *testing.T) {
	setUp := func() *fakeLocation {
		parent, child, other := newSeries("parent", 1, 2), newSeries("child", 3, 4), newSeries("other", 1, 2)
		child.Parent, child.Start, child.Settled = parent, 2, true
		parent.Branch.Superseded, other.Branch.Superseded = true, true
		return newFakeLocation(parent, child, other)
	}
	for _, failing := range setUp().keys("parent/") {
		l := setUp()
		l.failing = func(key string) bool { return key == failing }
		if l.collect(t, backup.Retention{}, hour(9)) == nil {
			t.Errorf("%s: got no error", failing)
		}

		l.want(t, "other/snapshot", "")
		l.want(t, "parent/manifest", "parent/manifest")
		for _, key := range l.keys("snapshot") {
			writer, index, _ := strings.Cut(key, "/snapshot")
			if !l.files[writer+"/part"+index] || !l.files[writer+"/part-shared"] || writer == "parent" && !l.files["child/log3"] {
				t.Errorf("%s: %s is incomplete: %q", failing, key, l.keys(""))
			}
		}
	}
}
