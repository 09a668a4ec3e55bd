package stat_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/ai/stat"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// The outage lasts 30 seconds, and retries use exponential backoff with full jitter.
func TestPatience_FindsRecoveryDelay(t *testing.T) {
	found, falsePositives, rounds := 0, 0, thorough.Rounds(t, 100, 1000)
	for seed := range uint64(rounds) {
		r := rand.New(rand.NewPCG(seed, 11))
		var helps, chance []stat.Retry
		for range 100 {
			wait := time.Duration(float64(time.Second) * math.Exp2(float64(r.IntN(9))) * r.Float64())
			helps = append(helps, stat.Retry{Wait: wait, Good: r.Float64() < 0.1 || wait > 30*time.Second && r.Float64() < 0.9})
			chance = append(chance, stat.Retry{Wait: wait, Good: r.Float64() < 0.5})
		}
		if wait, sooner, later := stat.Patience(helps); wait >= 10*time.Second && wait <= time.Minute && sooner.Of+later.Of == 100 {
			found++
		}
		if wait, _, _ := stat.Patience(chance); wait != 0 {
			falsePositives++
		}
	}
	t.Logf("%d tasks: %d detected, %d false positives", rounds, found, falsePositives)
	if found < rounds*95/100 || falsePositives > rounds/50 {
		t.Error("want at least 95 % detected and at most 2 % false positives")
	}
	if wait, _, _ := stat.Patience(make([]stat.Retry, 49)); wait != 0 {
		t.Errorf("small sample: got %v, want 0", wait)
	}
}

func TestPace(t *testing.T) {
	here, elsewhere := make(map[string][]time.Duration), make(map[string][]time.Duration)
	r := rand.New(rand.NewPCG(1, 12))
	for i := range 6 {
		task := fmt.Sprint(i)
		for range 50 {
			took := time.Duration((1 + r.Float64()) * float64(time.Second))
			elsewhere[task] = append(elsewhere[task], took)
			here[task] = append(here[task], 2*time.Duration((1+r.Float64())*float64(time.Second)))
		}
	}
	here["0"] = elsewhere["0"] // an outlier
	if pace := stat.Pace(here, elsewhere); pace < 0.45 || pace > 0.55 {
		t.Errorf("Pace = %.2f, want 0.5", pace)
	}
	delete(here, "0")
	delete(here, "1")
	if pace := stat.Pace(here, elsewhere); pace != 1 {
		t.Errorf("Pace with four tasks = %.2f, want 1", pace)
	}
}
