package dispatch

import (
	"maps"
	"math/rand/v2"
	"strconv"
	"testing"
)

func TestScheduleTable_MatchesMapAndFreesPages(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 1))
	r, model := make(scheduleTable), make(map[uint64]scheduleTimerState)
	for range 50_000 {
		n := rnd.Uint64N(3 * pageSize)
		if rnd.IntN(3) == 0 {
			n += 1 << 40 // sparse numbers
		}
		s := model[n]
		switch rnd.IntN(4) {
		case 0:
			s.id = strconv.FormatUint(n, 10)
			r.setID(n, s.id)
		case 1:
			s.armed = rnd.Int64()
			r.arm(n, s.armed)
		case 2:
			s.armed = 0
			r.arm(n, 0)
		default:
			s = scheduleTimerState{}
			r.set(n, s)
		}
		if model[n] = s; r.get(n) != s || r.id(n) != s.id || r.armed(n) != s.armed {
			t.Fatalf("schedule %d: got %+v, want %+v", n, r.get(n), s)
		}
	}
	r.disarm()
	for n, s := range maps.All(model) {
		if got := r.get(n); got.armed != 0 || got.id != s.id {
			t.Fatalf("schedule %d after all are disarmed: got %+v, want %q", n, got, s.id)
		}
		r.set(n, scheduleTimerState{})
	}
	if len(r) != 0 {
		t.Errorf("empty table has %d pages", len(r))
	}
}
