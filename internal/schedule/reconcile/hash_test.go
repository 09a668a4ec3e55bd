package reconcile_test

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// A declaration whose hash changes counts as edited, so an upgrade would overwrite
// manual changes. These tests build random schedules, and compare their hashes with those
// of release 0.6.0. Do not update the digests or add options to the inputs.

// Each option is followed by its values.
var (
	stableOptions = []string{
		`queue "" "a<é" null`, `tenant "" "acme" null`, `key "" "k" null`, `priority "" "low" "critical" null`,
		`timeout "0s" "90s" "none" null`, `total_timeout "0s" "6h" "none" null`, `expire_after "0s" "1.5s" null`,
		`heartbeat_timeout "0s" "1m" null`, `strict_retry true false`, `cost 0 5 null`, `broadcast "skip_if_lost" null`,
		`meta {} {"z":"&","team":""} null`, `input 1 {"b":"<","a":12345678901234567890} null`,
	}
	// With these, release 0.6.0 ignored some defaults of the task.
	allOptions = append([]string{
		`exclusive true false null`, `attempts 0 3 "unlimited" null`, `backoff "0s" "2h" null`, `max_backoff "0s" "1ms" null`,
		`backoff_factor 1 2 1e300 null`, `backoff_jitter 0 0.5 1 null`,
	}, stableOptions...)
)

func TestLongChange_HashesMatchRelease(t *testing.T) {
	cfg := &reconcile.Config{MaxPayload: 1 << 20, Task: func(name string) *reconcile.TaskDefaults {
		if name == "plain" || name == reconcile.StepsTask {
			return nil
		}
		d := &reconcile.TaskDefaults{
			Spec: store.Spec{
				Task: name, Queue: "q", Tenant: "t", Key: "y", Priority: store.High, Timeout: 1, EndAfter: 2, ExpireAfter: 3, Exclusive: true,
				StrictRetry: true, HeartbeatTimeout: 5, Cost: 2,
				Retry: store.Retry{Initial: 4, Max: int64(time.Minute), Factor: 3, Jitter: 0.25, Attempts: 7},
			},
			Meta:       []store.Pair{{Key: "team", Value: "data"}},
			CheckInput: func([]byte) error { return nil },
		}
		if name == "placed" {
			d.Spec.Labels, d.Spec.Uses = []store.Pair{{Key: "role", Value: "db"}}, []store.Use{{Name: "gpu", N: 1}}
			d.Spec.Preemptible, d.Spec.Within = true, 1000
		}
		return d
	}}

	for _, tc := range []struct {
		name, task string
		cfg        *reconcile.Config
		options    []string
		versions   int // of each schedule
		want       string
	}{
		{"no defaults", "plain", cfg, allOptions, 3, "7724ca984905e349a997ce5e"},
		{"defaults", "tuned", cfg, stableOptions, 3, "60e0f15cf6c00afa1900baf6"},
		{"placement", "placed", cfg, stableOptions, 3, "447a1c3ffa7f989256083821"},
		{"before a correction", "placed", reconcile.WithLegacyMerge(cfg), allOptions, 1, "205a32d58032d17615796973"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			rng, digest := rand.New(rand.NewPCG(1, 2)), sha256.New()
			for i := range 300 {
				var old *store.Schedule
				for range tc.versions {
					run := fmt.Sprintf(`"task":%q%s`, tc.task, drawOptions(rng, tc.options))
					if i%3 == 0 {
						run = `"overlap":"allow","steps":[{"name":"b","task":"placed","from":"a","undo":true},{"name":"a",` + run + `}]`
					}
					d, err := tc.cfg.Change("id", old, []byte(`{"cron":"@daily",`+run+`}`))
					if err != nil {
						t.Fatalf("Change(%s): %v", run, err)
					}
					old = &d.Schedule
					digest.Write(fmt.Appendf(nil, "%x\n", store.Sum(old, nil)))
					if old.Spec.Task != "placed" { // that release did not render placement
						digest.Write(reconcile.Fields(old))
					}
				}
			}
			if got := fmt.Sprintf("%.12x", digest.Sum(nil)); got != tc.want {
				t.Errorf("digest = %s, want %s", got, tc.want)
			}
		})
	}
}

func drawOptions(rng *rand.Rand, options []string) string {
	var b strings.Builder
	for _, option := range options {
		if words := strings.Fields(option); rng.IntN(3) == 0 {
			fmt.Fprintf(&b, ",%q:%s", words[0], words[1+rng.IntN(len(words)-1)])
		}
	}
	return b.String()
}
