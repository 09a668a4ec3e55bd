package cli_test

import (
	"regexp"
	"testing"
)

func TestRunsDelete_ByIDAndFilter(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.enqueuePending(3)
		id := regexp.MustCompile(`[0-9a-f-]{36}`).FindString(sh.run("runs list", 0))
		sh.run("runs delete -y "+id, 4, `has not finished`)
		sh.run("runs cancel -y --task echo", 0)

		sh.run("runs delete "+id, 2, `Permanently delete .*Pass --yes`)
		sh.run("runs delete -y --dry-run "+id, 2)
		sh.run("runs delete -y "+id, 0)
		sh.run("runs delete --task echo --dry-run", 0, `2 +2`)
		sh.run("runs delete -y --task echo", 0, `delete +done +2`)
		sh.run("runs purge", 2, `Pass --yes`)
		sh.run("runs purge -y", 0)
		sh.run("runs delete --task echo --dry-run", 0, `0 +0`)
	})
}
