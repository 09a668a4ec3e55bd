package stat_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/ai/stat"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// noises are models of log-scale variation in run duration.
var noises = map[string]func(r *rand.Rand, hour float64, load *float64) float64{
	"little": func(r *rand.Rand, _ float64, _ *float64) float64 { return .2 * r.NormFloat64() },
	"more":   func(r *rand.Rand, _ float64, _ *float64) float64 { return .5 * r.NormFloat64() },
	"much":   func(r *rand.Rand, _ float64, _ *float64) float64 { return r.NormFloat64() },
	"cache": func(r *rand.Rand, _ float64, _ *float64) float64 { // 30% miss rate
		if r.Float64() < .3 {
			return math.Log(8) + .2*r.NormFloat64()
		}
		return .2 * r.NormFloat64()
	},
	"daily": func(r *rand.Rand, hour float64, _ *float64) float64 {
		return .25*r.NormFloat64() + .35*math.Sin(2*math.Pi*hour/24)
	},
	"load": func(r *rand.Rand, _ float64, load *float64) float64 { // autocorrelated over about an hour
		keeps := math.Exp(-1. / 12)
		*load = keeps**load + math.Sqrt(1-keeps*keeps)*r.NormFloat64()
		return .2*r.NormFloat64() + .25**load
	},
	"tail": func(r *rand.Rand, _ float64, _ *float64) float64 {
		d := .15*r.NormFloat64() + .5*max(0, r.ExpFloat64()-1)
		if r.Float64() < .01 {
			d += math.Log(10)
		}
		return d
	},
}

// history generates twelve durations per hour, scaled by times from the given hour on.
func history(noise string, days, from int, times float64, seed uint64) [][]time.Duration {
	r, load := rand.New(rand.NewPCG(seed, 7)), 0.0
	hours := make([][]time.Duration, days*24)
	for h := range hours {
		for i := range 12 {
			d := math.Exp(noises[noise](r, float64(h)+float64(i)/12, &load))
			if h >= from {
				d *= times
			}
			hours[h] = append(hours[h], time.Duration(d*float64(time.Second)))
		}
	}
	return hours
}

// windows returns the trailing window for each hour.
func windows(hours [][]time.Duration, width int) func(hour int) stat.Window {
	all := make([]stat.Window, len(hours))
	for h := range hours {
		took := slices.Concat(hours[max(0, h-width+1) : h+1]...)
		slices.Sort(took)
		all[h] = stat.Window{Runs: len(took), Median: took[len(took)/2]}
	}
	return func(hour int) stat.Window {
		if hour < width-1 {
			return stat.Window{}
		}
		return all[hour]
	}
}

// alarms returns the hours at which a change is reported, muting for a week after each.
func alarms(window func(int) stat.Window, hours int, factor float64) (reported []int) {
	for h := 0; h < hours; h++ {
		if stat.Changed(window, h, factor) != 0 {
			reported = append(reported, h)
			h += 7 * 24
		}
	}
	return reported
}

func TestChanged_HasFewFalsePositives(t *testing.T) {
	rounds := uint64(thorough.Rounds(t, 3, 30))
	for width, factor := range map[int]float64{6: 1.5, 24: 1.25} {
		tasks, falsePositives := 0, 0
		for noise := range noises {
			for seed := range rounds {
				falsePositives += len(alarms(windows(history(noise, 28, math.MaxInt, 1, seed), width), 28*24, factor))
				tasks++
			}
		}
		t.Logf("windows of %d hours: %.3f false alarms a task in 28 days, of %d tasks", width, float64(falsePositives)/float64(tasks), tasks)
		if float64(falsePositives) > 0.05*float64(tasks) {
			t.Errorf("windows of %d hours: %d false alarms of %d tasks in 28 days, want 0.05 a task", width, falsePositives, tasks)
		}
	}
}

func TestChanged_DetectsDoubledDuration(t *testing.T) {
	const from = 14*24 + 9
	tasks, found := 0, 0
	rounds := uint64(thorough.Rounds(t, 3, 30))
	for noise := range noises {
		for seed := range rounds {
			tasks++
			reported := alarms(windows(history(noise, 16, from, 2, 1000+seed), 6), 16*24, 1.5)
			if len(reported) > 0 && reported[len(reported)-1] >= from && reported[len(reported)-1] < from+24 {
				found++
			}
		}
	}
	t.Logf("of %d tasks that take twice as long, %d are found within a day", tasks, found)
	if float64(found) < 0.95*float64(tasks) {
		t.Errorf("%d of %d were found within a day, want 95 %%", found, tasks)
	}
}

func TestOutgrown(t *testing.T) {
	took := make([]time.Duration, 23)
	for i := range took {
		took[i] = time.Duration(20+i%5) * time.Minute
	}
	if got := stat.Outgrown(took); got != 0 {
		t.Errorf("steady durations: got %v, want 0", got)
	}
	for i := range 3 {
		took[i] = 48 * time.Minute
	}
	if got := stat.Outgrown(took); got != 2 {
		t.Errorf("doubled durations: got %v, want 2", got)
	}
	if got := stat.Outgrown(took[:22]); got != 0 {
		t.Errorf("small sample: got %v, want 0", got)
	}
}

// durations are distributions in minutes.
var durations = map[string]func(r *rand.Rand) float64{
	"little": func(r *rand.Rand) float64 { return math.Exp(.2 * r.NormFloat64()) },
	"more":   func(r *rand.Rand) float64 { return math.Exp(.5 * r.NormFloat64()) },
	"much":   func(r *rand.Rand) float64 { return math.Exp(r.NormFloat64()) },
	"wild":   func(r *rand.Rand) float64 { return math.Exp(1.5 * r.NormFloat64()) },
	"pareto": func(r *rand.Rand) float64 { return math.Pow(1-r.Float64(), -0.5) },
}

func TestTimeout_RarelyTerminatesRuns(t *testing.T) {
	for name, draw := range durations {
		later := make([]float64, 100_000)
		r := rand.New(rand.NewPCG(99, 1))
		for i := range later {
			later[i] = draw(r)
		}
		slices.Sort(later)

		ended, rounds := 0, thorough.Rounds(t, 20, 200)
		for seed := range uint64(rounds) {
			r := rand.New(rand.NewPCG(seed, 2))
			took := make([]float64, stat.MinRuns)
			for i := range took {
				took[i] = draw(r)
			}
			slices.Sort(took)
			minutes := func(v float64) time.Duration { return time.Duration(v * float64(time.Minute)) }
			timeout := stat.Timeout(minutes(took[len(took)*995/1000]), minutes(took[len(took)-1]))
			i, _ := slices.BinarySearch(later, timeout.Minutes())
			ended += len(later) - i
		}
		if share := float64(ended) / float64(rounds*len(later)); share > 0.0005 {
			t.Errorf("%s: %.5f of later runs time out, want at most 0.0005", name, share)
		}
	}
}

func TestTimeout_RoundsUp(t *testing.T) {
	for _, x := range []struct{ p995, longest, want time.Duration }{
		{9800 * time.Millisecond, 29600 * time.Millisecond, 45 * time.Second},
		{time.Millisecond, time.Second, 10 * time.Second},
		{time.Minute, 61 * time.Second, 3 * time.Minute},
		{50 * time.Minute, time.Hour, 150 * time.Minute},
	} {
		if got := stat.Timeout(x.p995, x.longest); got != x.want {
			t.Errorf("Timeout(%v, %v) = %v, want %v", x.p995, x.longest, got, x.want)
		}
	}
}

func TestTrend(t *testing.T) {
	falsePositives, missed := 0, 0
	rounds := thorough.Rounds(t, 200, 2000)
	for seed := range uint64(rounds) {
		r := rand.New(rand.NewPCG(seed, 4))
		as, grows := make([]float64, 28), make([]float64, 28)
		for i := range as {
			n := 1000 * (1 + .1*r.NormFloat64())
			if i%7 >= 5 {
				n *= .5 // weekends
			}
			as[i], grows[i] = n, n*(1+.05*float64(i))
		}
		if stat.Trend(as) != 0 {
			falsePositives++
		}
		if stat.Trend(grows) <= 0 {
			missed++
		}
	}
	if falsePositives > rounds/50 || missed > rounds/20 {
		t.Errorf("%d tasks: %d false positives, %d missed, want at most 2 %% and 5 %%", rounds, falsePositives, missed)
	}
	if got := stat.Trend(make([]float64, 20)); got != 0 {
		t.Errorf("20 days have a trend of %v", got)
	}
}

func TestSlowed_LastsWhileTheBaselineIsKnown(t *testing.T) {
	before := slices.Repeat([]time.Duration{time.Minute}, 5)
	for slow := range 50 {
		if got := stat.Slowed(10*time.Minute, append(slices.Repeat([]time.Duration{10 * time.Minute}, slow), before...)); got != 10 {
			t.Fatalf("after %d slow runs: got %v, want 10", slow, got)
		}
	}
	if got := stat.Slowed(time.Minute, append([]time.Duration{time.Minute, 10 * time.Minute}, before...)); got != 0 {
		t.Errorf("after recovery: got %v, want 0", got)
	}
}
