package cron

import (
	"testing"
	"time"
)

// The searches require that periods are longer than adjacent gaps and overlaps,
// that frontiers increase, and that offsets match package time in every year.
func TestLongZoneTable_Invariants(t *testing.T) {
	for _, name := range []string{
		"UTC", "America/New_York", "Europe/Berlin", "Europe/Dublin", "Africa/Casablanca", "Africa/El_Aaiun", "Asia/Gaza",
		"Asia/Tehran", "Australia/Lord_Howe", "Antarctica/Troll", "Antarctica/Casey", "Pacific/Apia", "Pacific/Kwajalein", "Pacific/Auckland",
		"Pacific/Chatham", "America/St_Johns", "America/Caracas", "America/Argentina/San_Luis", "Asia/Pyongyang", "Africa/Monrovia", "America/Scoresbysund",
	} {
		z, err := loadZone(name, -1)
		if err != nil {
			t.Fatal(err)
		}
		for k := 1; k < len(z.periods); k++ {
			a, b := z.periods[k-1], z.periods[k]
			jump := max(b.offset-a.offset, a.offset-b.offset)
			if jump == 0 || b.start-a.start <= jump {
				t.Errorf("%s: period at %v is shorter than the following offset change of %ds", name, time.Unix(a.start, 0).UTC(), jump)
			}
			if b.prevEnd <= a.prevEnd {
				t.Errorf("%s: prevEnd decreases at %v", name, time.Unix(b.start, 0).UTC())
			}
			if _, before := time.Unix(b.start-1, 0).In(z.loc).Zone(); int64(before) != a.offset {
				t.Errorf("%s: offset just before %v is %d, want %d", name, time.Unix(b.start, 0).UTC(), a.offset, before)
			}
		}
		for at := int64(unixStart); at < unixEnd; at += 37 * 3600 {
			_, want := time.Unix(at, 0).In(z.loc).Zone()
			if got := z.periods[z.periodAt(at)].offset; got != int64(want) {
				t.Fatalf("%s: offset at %v is %d, want %d", name, time.Unix(at, 0).UTC(), got, want)
			}
		}
	}
}

func BenchmarkZone_FirstUse(b *testing.B) {
	loc, err := time.LoadLocation("America/New_York")
	if err != nil {
		b.Fatal(err)
	}
	b.ReportAllocs()
	for b.Loop() {
		newZoneOffsetTable(loc)
	}
}
