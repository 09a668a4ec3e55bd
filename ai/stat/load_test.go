package stat_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/escapement-go/scheduler/ai/stat"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

const week = 7 * 24

// loadPatterns give each hour's multiple of the baseline load.
var loadPatterns = map[string]func(r *rand.Rand, hour int) float64{
	"nothing": func(*rand.Rand, int) float64 { return 1 },
	"growth":  func(_ *rand.Rand, hour int) float64 { return 1 + float64(hour)/(12*week) },
	"a step": func(_ *rand.Rand, hour int) float64 {
		if hour > 9*week {
			return 1.8
		}
		return 1
	},
	"holidays": func(_ *rand.Rand, hour int) float64 {
		if hour/week == 8 {
			return 0.3
		}
		return 1
	},
	"bursts": func(r *rand.Rand, _ int) float64 {
		if r.Float64() < 0.01 {
			return 10
		}
		return 1
	},
}

// counts generates twelve weeks of hourly counts with daily and weekly cycles.
func counts(pattern func(*rand.Rand, int) float64, seed uint64) []float64 {
	r := rand.New(rand.NewPCG(seed, 1))
	base := math.Exp(r.NormFloat64()*1.5 + 4)
	hours := make([]float64, 12*week)
	for h := range hours {
		n := base * (0.4 + math.Exp(-math.Pow(float64(h%24-13)/4, 2)))
		if h/24%7 >= 5 {
			n *= 0.35
		}
		n *= pattern(r, h) * math.Exp(r.NormFloat64()*0.25-0.03)
		hours[h] = math.Round(max(n+math.Sqrt(n)*r.NormFloat64(), 0))
	}
	return hours
}

func TestExpect_IntervalCovers90Percent(t *testing.T) {
	rounds := uint64(thorough.Rounds(t, 5, 20))
	for name, pattern := range loadPatterns {
		in, of := 0, 0
		for seed := range rounds {
			hours := counts(pattern, seed)
			for at := 6 * week; at < 12*week; at += week {
				for i, e := range stat.Expect(hours[:at], week) {
					if n := hours[at+i]; e.Low <= n && n <= e.High {
						in++
					}
					of++
				}
			}
		}
		share := float64(in) / float64(of)
		t.Logf("%s: %.1f %% of the hours are within the interval", name, 100*share)
		if share < 0.80 || share > 0.95 {
			t.Errorf("%s: coverage = %.3f, want 0.80 to 0.95", name, share)
		}
	}
}

func TestExpect_RequiresFourWeeks(t *testing.T) {
	if got := stat.Expect(make([]float64, stat.MinHours-1), 24); got != nil {
		t.Errorf("Expect = %v, want nil", got)
	}
	if got := stat.Expect(make([]float64, stat.MinHours), 14*24); len(got) != 14*24 {
		t.Errorf("got %d hours, want two weeks", len(got))
	}
}
