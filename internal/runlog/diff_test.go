package runlog_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/runlog"
)

func TestDiff_IgnoresWhatDiffersBetweenAnyRuns(t *testing.T) {
	for _, tc := range []struct {
		before, after string
		isNew         bool
	}{
		{"2026-01-01 02:00:00,123 INFO start", "2026-01-02 02:00:01,007 INFO start", false},
		{"Sat Jan 31 02:00:00 UTC 2026 start", "Sun Feb  1 02:00:00 UTC 2026 start", false},
		{"Sat, 31 Jan 2026 start", "Sun, 01 Feb 2026 start", false},
		{"loaded took=1.2s id=0194f3a2-77aa", "loaded took=90ms id=0195c0de-12bc", false},
		{"start", " ", false},
		{"status 200", "status 503", true},
		{"read 48210 rows", "read 0 rows", true},
		{`{"time":"02:00:00","msg":"connected"}`, `{"time":"03:00:00","msg":"refused"}`, true},
	} {
		d := runlog.NewDiff()
		d.AddBaseline(tc.before)
		d.Add(tc.after)
		if got := len(d.New) > 0; got != tc.isNew {
			t.Errorf("%q after %q: new = %v, want %v", tc.after, tc.before, got, tc.isNew)
		}
	}
}

func TestDiff_KeepsBothEndsWithoutRepeats(t *testing.T) {
	d := runlog.NewDiff()
	for line := range strings.SplitSeq("item 1,item 2,item 3,a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,item 4", ",") {
		d.Add(line)
	}
	want := strings.Split("item 1,a,b,c,d,e,f,g,h,i,l,m,n,o,p,q,r,s,t,u", ",")
	if !slices.Equal(d.New, want) || d.Omitted != 5 {
		t.Errorf("got %q and %d omitted, want %q and 5", d.New, d.Omitted, want)
	}
}
