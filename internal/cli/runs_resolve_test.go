package cli_test

import (
	"regexp"
	"testing"
)

func TestRunsResolve_RecordsTheResult(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.enqueuePending(1)
		id := regexp.MustCompile(`[0-9a-f-]{36}`).FindString(sh.run("runs list", 0))
		sh.run("runs resolve -y "+id+" 7", 4, `has not finished`)
		sh.run("runs cancel -y "+id, 0)

		sh.run("runs resolve -y "+id+" {", 2, `invalid result`)
		sh.run("runs resolve "+id+` '"done"'`, 2, `Pass --yes`)
		sh.run("runs resolve -y "+id+` '"done"'`, 0, `echo +succeeded`)
		sh.run("runs show "+id, 0, `resolution`, `done`)
	})
}
