package archive_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/backup/archive"
)

func TestCut_FollowsTheClock(t *testing.T) {
	const target = 1000
	for name, tc := range map[string]struct {
		seconds  []int64 // timestamps from index 1 on; 0 for an entry without one
		index    uint64
		repeated bool
	}{
		"steady":                {seconds: []int64{990, 1000, 1000, 0, 1010}, index: 4},
		"ends early":            {seconds: []int64{990, 0}, index: 2},
		"briefly ahead":         {seconds: []int64{900, 9000, 0, 9001, 910, 990, 1010}, index: 6},
		"ahead twice":           {seconds: []int64{900, 9000, 910, 9000, 990, 1010}, index: 5},
		"briefly behind, later": {seconds: []int64{990, 1010, 5, 6, 1020}, index: 1},
		"briefly behind, first": {seconds: []int64{900, 5, 990, 1010}, index: 3},
		"set back":              {seconds: []int64{980, 995, 1010, 970, 998, 1010}, index: 2, repeated: true},
		"exact second time":     {seconds: []int64{980, 995, 1010, 970, 1000, 1010}, index: 5},
		"exact both times":      {seconds: []int64{1000, 1010, 970, 1000, 1010}, index: 1, repeated: true},
	} {
		cut := archive.NewCut(target*int64(time.Second), 0, 1)
		for i, s := range tc.seconds {
			cut.Observe(uint64(i+1), s*int64(time.Second))
		}
		if warnings := cut.Warnings(); cut.Index != tc.index || len(warnings) > 0 != tc.repeated {
			t.Errorf("%s: got index %d and warnings %q, want %+v", name, cut.Index, warnings, tc)
		}
	}
}
