package cli_test

import "testing"

func TestRuns_DebounceAndReschedule(t *testing.T) {
	withServer(t, func(sh *shell) {
		const options = " --debounce doc --debounce-delay 1h --debounce-max-delay 2h --at-most-once --idempotency-key "
		id := sh.run(`runs enqueue echo "a"`+options+"first", 0)
		sh.run(`runs enqueue echo "b"`+options+"second", 0, id)
		sh.run(`runs enqueue echo "a"`+options+"first", 0, id)
		sh.run("runs show "+id, 0, `debounced_calls: +2`, `at_most_once: +true`)
		sh.run("runs reschedule "+id+" --in 1s --priority high", 0, `high`)
		sh.run("runs wait "+id, 0, `result: +"b"`)

		sh.run(`runs enqueue echo "a" --debounce doc --unique doc`, 2, `Debounce conflicts with Unique`)
		sh.run(`runs enqueue echo "a" --debounce-delay 1s`, 2, `requires debounce`)
	})
}

func TestRuns_EnqueueManySkipsDuplicates(t *testing.T) {
	withServer(t, func(sh *shell) {
		item := func(tenant string) string {
			return `{"task":"echo","in":"1h","unique":"k","unique_per_tenant":true,"tenant":"` + tenant + `"}`
		}
		command := "runs enqueue-many [" + item("a") + "," + item("a") + "," + item("b") + "]"
		sh.run(command, 4, `unique key`)
		for range 2 {
			sh.run(command+" --skip-duplicates --idempotency-key batch", 0, `created\n.*duplicate\n.*created`)
		}
		sh.run(command+" --skip-duplicates", 0, `duplicate\n.*duplicate\n.*duplicate`)
	})
}
