package attention_test

import (
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/internal/attention"
	"github.com/escapement-go/scheduler/internal/schedtable"
)

func TestIndex_ReleasedMethodsTakeNumbers(t *testing.T) {
	table := schedtable.New()
	x := attention.New(table)
	put(table, x, 7, attention.Summary{ID: "digest"})

	for _, number := range []uint64{7, 8} { // 8 does not exist
		x.MarkUnverified(number)
		x.Lapse(number, 100)
		x.Put(number, attention.Summary{}, "mail", "mail")
	}
	if got := x.Unverified(10); !slices.Equal(got, []string{"digest"}) || !x.Has("mail", "digest") {
		t.Errorf("unverified = %v, needs attention = %v; want [digest] and true", got, x.Has("mail", "digest"))
	}

	x.Remove(7, "mail")
	x.Remove(8, "mail")
	if got := x.Unverified(10); len(got) > 0 || x.Has("mail", "digest") {
		t.Errorf("after Remove: unverified = %v, needs attention = %v", got, x.Has("mail", "digest"))
	}
}
