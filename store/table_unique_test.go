package store_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/escapement-go/scheduler/store"
)

func TestLongPrune_FreesOnlyExpiredUniqueKeys(t *testing.T) {
	for seed := range uint64(50) {
		rnd := rand.New(rand.NewPCG(seed, 3))
		m := newMachine(t)
		until := make(map[string]int64) // expiry by key
		var minted uint64
		for range 200 {
			m.sleep(rnd.Int64N(2 * second))
			key := fmt.Sprint("k", rnd.IntN(20))
			short := mail
			short.UniqueFor = 1 + rnd.Int64N(60*second)
			minted++
			run := store.NewRun{ID: id(minted), Unique: key}
			if m.do(enqueue(short, run)).Code == store.OK {
				until[key] = m.elapsed + short.UniqueFor
				m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: run.ID}})
			} else if until[key] <= m.elapsed {
				t.Fatalf("seed %d: %s is held past its expiry", seed, key)
			}
			over := false
			for k, end := range until {
				if end > m.elapsed {
					continue
				}
				over = true
				delete(until, k)
			}
			if over && !m.s.UniquesOver() {
				t.Fatalf("seed %d: UniquesOver = false with an expired key", seed)
			}
			m.mustApply(store.Command{Kind: store.KindPrune, Prune: new(store.Prune)})
			if m.s.UniquesOver() {
				t.Fatalf("seed %d: UniquesOver = true after a prune", seed)
			}
			freed := 0
			flush := m.s.TakeFlush()
			for _, u := range flush.Uniques {
				if u == nil {
					freed++
				}
			}
			m.s.Flushed(flush)
			if over && freed == 0 {
				t.Fatalf("seed %d: no row is freed", seed)
			}
			for k := range until {
				if _, held := m.s.UniqueHolder("mail.send", k, m.elapsed); !held {
					t.Fatalf("seed %d: %s was freed early", seed, k)
				}
			}
		}
	}
}
