package cli_test

import (
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

func TestCanary_StartsAndEnds(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.run("canary start fail 2.4", 2, `share must be`)
		sh.run("canary start fail 2.4 --share 1 --max-latency soon", 2, `max_latency`)
		sh.run("canary start fail 2.4 --share 1 --max-latency 1m", 0)
		sh.run(`runs enqueue fail '"broken"'`, 0)
		time.Sleep(time.Minute)

		stopped := func() bool {
			return strings.Contains(strings.Join(sh.sched.Health(sh.ctx).Reasons, "\n"), `canary version "2.4"`)
		}
		if !stopped() {
			sh.Error("the failure did not stop the canary")
		}
		sh.run("canary end fail", 0)
		time.Sleep(time.Minute)
		if stopped() {
			sh.Error("the canary did not end")
		}
	}, scheduler.WithLabel("version", "2.4"))
}
