package console

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
)

func TestBaseline_AveragesSameHour(t *testing.T) {
	now := time.Date(2000, 1, 5, 3, 0, 0, 0, time.UTC)
	at := func(days, hours, n int, state string) Count {
		return Count{Time: now.AddDate(0, 0, -days).Add(time.Duration(hours) * time.Hour), N: n, State: state}
	}
	for name, x := range map[string]struct {
		counts []Count
		want   *UsualFigures
	}{
		"no history":                 {nil, nil},
		"less than a day of history": {[]Count{at(1, 0, 3600, "succeeded"), at(0, -1, 7, "failed")}, nil},
		"only this hour counts":      {[]Count{at(1, -1, 9, "failed"), at(1, 0, 3600, "succeeded"), at(0, -1, 9, "failed")}, &UsualFigures{PerSecond: 1}},
		"empty hours count":          {[]Count{at(2, -1, 9, "failed"), at(1, 0, 2700, "succeeded"), at(1, 0, 900, "failed")}, &UsualFigures{PerSecond: 0.5, FailedShare: 0.25}},
		"pending runs are excluded":  {[]Count{at(1, -1, 1, "succeeded"), at(1, 0, 5, "ready")}, &UsualFigures{}},
	} {
		if diff := cmp.Diff(x.want, computeBaseline(x.counts, now)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestTimeSlices_CoverRangeExactly(t *testing.T) {
	now := time.UnixMilli(1_800_000_000_123)
	for _, f := range []scheduler.RunFilter{{}, {From: now.Add(-90 * time.Minute)}, {To: now.AddDate(0, 0, -3), From: now.AddDate(0, 0, -9)}, {Before: lowestID(now.Add(-time.Hour))}} {
		to, n := f.To, 0
		for part := range timeSlices(f, now) {
			if !part.To.Equal(to) || part.Before != f.Before {
				t.Errorf("part %d of %+v ends at %v, want %v", n, f, part.To, to)
			}
			to, n = part.From, n+1
		}
		if !to.Equal(f.From) || n < 2 {
			t.Errorf("%d parts of %+v reach back to %v", n, f, to)
		}
	}
}
