package store_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// withBlockedKeys returns a state with n ordered keys. Key i has the failing run id(i), and one behind it.
func withBlockedKeys(tb testing.TB, n uint64) *machine {
	tb.Helper()
	m := newMachineAt(tb, store.FormatLevel)
	m.mustApply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: mail.Queue, Ordered: true}})
	for i := uint64(1); i <= n; i++ {
		key := strconv.FormatUint(i, 10)
		m.mustApply(enqueue(mail, store.NewRun{ID: id(i), Key: key}, store.NewRun{ID: id(n + i), Key: key}))
		m.mustApply(lease(id(i)))
		m.mustApply(store.Command{Kind: store.KindComplete, Complete: &store.Complete{
			Session: 1, Reports: []store.Report{{Run: id(i), Fence: m.s.LiveRun(id(i)).Fence, Outcome: store.OutcomeFailed, Error: "refused"}},
		}})
	}
	return m
}

func TestBlockedKeys_ListOldestUntilTheySucceed(t *testing.T) {
	m := withBlockedKeys(t, 5)
	want := func(keys string, total int) {
		t.Helper()
		oldest, n := storeops.Table.EndlessRetries(m.s).BlockedKeys(mail.Queue, nil, 2)
		var listed strings.Builder
		for _, k := range oldest {
			listed.WriteString(k.Key)
		}
		if got := listed.String(); got != keys || n != total {
			t.Errorf("got the keys %q of %d, want %q of %d", got, n, keys, total)
		}
	}
	want("12", 5)

	m.sleep(60 * second)
	m.mustApply(lease(id(1)))
	want("12", 5)
	m.complete(id(1))
	want("23", 4)
}

func TestDebounce_StoresDelaysFromLevel10(t *testing.T) {
	for level, want := range map[uint16]int64{store.Level9: 0, store.Level10: 5 * second} {
		m := newMachineAt(t, level)
		m.mustApply(enqueue(mail, store.NewRun{ID: id(1), Debounce: &store.Debounce{Key: "k", Delay: second, MaxDelay: 4 * second}}))
		if d := m.s.LiveRun(id(1)).DebounceState(); d.Delay+d.MaxDelay != want {
			t.Errorf("level %d: got %+v", level, d)
		}
	}
}

func BenchmarkBlockedKeys(b *testing.B) {
	for _, n := range []uint64{100, 100_000} {
		b.Run(strconv.FormatUint(n, 10), func(b *testing.B) {
			m := withBlockedKeys(b, n)
			for b.Loop() {
				if oldest, total := storeops.Table.EndlessRetries(m.s).BlockedKeys(mail.Queue, nil, 100); len(oldest) != 100 || total != int(n) {
					b.Fatalf("got %d of %d keys", len(oldest), total)
				}
			}
		})
	}
}
