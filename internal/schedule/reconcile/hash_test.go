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
// manual changes. This test creates and patches random schedules, and compares
// their hashes and rendered fields with those of release d5bda56b. Do not update
// the digest or add options to the inputs.
func TestLongChange_HashesMatchRelease(t *testing.T) {
	const want = "b8c54258ee90b895440d0e972b94b62945e5729a6d0320d1742928fa05c0a884"
	rng := rand.New(rand.NewPCG(1, 2))
	randomOptions := func() string {
		var b strings.Builder
		for _, option := range []string{
			`queue "" "a<é"`, `tenant "" "acme"`, `key "" "k"`, `priority "" "low" "critical"`, `timeout "0s" "90s" "none"`,
			`total_timeout "0s" "6h"`, `expire_after "0s" "1.5s"`, `exclusive true false`, `attempts 0 3 "unlimited"`,
			`backoff "0s" "2h"`, `max_backoff "0s" "1ms"`, `backoff_factor 1 2 1e300`, `backoff_jitter 0 0.5 1`,
			`meta {} {"z":"&","team":""}`, `input 1 {"b":"<","a":12345678901234567890}`,
		} {
			if words := strings.Fields(option + " null"); rng.IntN(3) == 0 {
				fmt.Fprintf(&b, ",%q:%s", words[0], words[1+rng.IntN(len(words)-1)])
			}
		}
		return b.String()
	}
	cfg := reconcile.Config{MaxPayload: 1 << 20, Task: func(name string) *reconcile.TaskDefaults {
		if name != "local" {
			return nil
		}
		return &reconcile.TaskDefaults{
			Spec: store.Spec{
				Task: name, Queue: "q", Tenant: "t", Key: "y", Priority: store.High, Timeout: 1, EndAfter: 2, ExpireAfter: 3, Exclusive: true,
				Retry: store.Retry{Initial: 4, Max: int64(time.Minute), Factor: 3, Jitter: 0.25, Attempts: 7},
			},
			Meta:       []store.Pair{{Key: "team", Value: "data"}},
			CheckInput: func([]byte) error { return nil },
		}
	}}

	digest := sha256.New()
	var old *store.Schedule
	for i := range 1500 {
		if i%3 == 0 {
			old = nil
		}
		run := fmt.Sprintf(`"task":%q%s`, []string{"local", "remote"}[rng.IntN(2)], randomOptions())
		if rng.IntN(3) == 0 {
			run = `"overlap":"allow","steps":[{"name":"a",` + run + `},{"name":"b","task":"local","from":"a","undo":true}]`
		}
		d, err := cfg.Change("id", old, []byte(`{"cron":"@daily",`+run+`}`))
		if err != nil {
			t.Fatalf("Change(%s): %v", run, err)
		}
		old = &d.Schedule
		digest.Write(fmt.Appendf(nil, "%x %s\n", store.Sum(old, nil), reconcile.Fields(old)))
	}
	if got := fmt.Sprintf("%x", digest.Sum(nil)); got != want {
		t.Errorf("digest = %s, want %s", got, want)
	}
}
