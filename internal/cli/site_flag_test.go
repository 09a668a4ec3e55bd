package cli_test

import "testing"

func TestSiteFlag_NeverActsOnHub(t *testing.T) {
	withServer(t, func(sh *shell) {
		sh.env["ESCAPEMENT_SITE"] = "berlin" // a setting of serve
		sh.run("schedules set nightly --task echo --cron @daily", 0)

		sh.run("--site berlin schedules pause nightly", 3, `site "berlin"`)
		sh.run("runs logs 178f35 --site berlin", 3, `site "berlin"`)
		sh.run("--site berlin schedules delete nightly -y", 5, `does not forward`)
		sh.run("schedules pause nightly --site ''", 2, `--site is empty`)
		sh.run("--site berlin lint @daily", 2, `unknown flag`)
	})
}
