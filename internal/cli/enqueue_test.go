package cli_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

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

func TestRuns_RepeatedDebounceKeepsNewerInput(t *testing.T) {
	withServer(t, func(sh *shell) {
		const (
			options = " --debounce doc --debounce-delay 1s"
			single  = `runs enqueue echo "b" --idempotency-key single` + options
			batch   = `runs enqueue-many [{"task":"echo","input":"c","debounce":"doc","debounce_delay":"1s"}] --skip-duplicates --idempotency-key batch`
		)
		id := sh.run(`runs enqueue echo "a"`+options, 0)
		for _, command := range []string{single, batch, `runs enqueue echo "last"` + options, single, batch} {
			sh.run(command, 0, id)
		}
		sh.run("runs wait "+id, 0, `result: +"last"`)
		sh.run(single, 4, `already merged`)
		sh.run(batch, 0, `merged`)
	})
}

func TestRuns_Broadcast(t *testing.T) {
	withServer(t, func(sh *shell) {
		id := sh.run(`runs enqueue echo "hello" --broadcast skip_if_lost`, 0)
		sh.run("runs wait "+id, 0, `(?s)result.*worker.*value.*hello`)
		sh.run(`runs enqueue echo "a" --broadcast all`, 2, `skip_if_lost`)
		sh.run(`runs enqueue echo "a" --broadcast skip_if_lost --at-most-once`, 2, `AtMostOnce conflicts with Broadcast`)
	})
}

func TestRuns_EnqueueWithPlacement(t *testing.T) {
	withServer(t, func(sh *shell) {
		const enqueue = `runs enqueue echo "a" `
		for flags, state := range map[string]string{
			"--requires site=berlin":                       "succeeded",
			"--requires site --preemptible":                "succeeded",
			"--requires site=berlin --requires site=paris": "succeeded",
			"--requires site=paris":                        "ready",
			"--requires site=paris --requires site":        "ready",
			"--requires gpu --requires site=berlin":        "ready",
		} {
			id := sh.run(enqueue+flags, 0)
			time.Sleep(10 * time.Second)
			sh.run("runs show "+id, 0, `state: +`+state)
		}

		sh.run(enqueue+"--requires site=", 2, `value of label site is empty`)
		sh.run(enqueue+"--requires =berlin", 2, `label is empty`)
		sh.run(enqueue+`--requires {"site":[]}`, 2, `key or key=value`)
		sh.run(enqueue+"--preemptible --at-most-once", 2, `AtMostOnce conflicts with Preemptible`)
		sh.run(`runs enqueue-many [{"task":"echo","input":"a","requires":{"site":[]}}]`, 0)
		sh.run(`runs enqueue-many [{"task":"echo","requires":{"site":null}}]`, 2, `null for label "site"`)
		sh.run(`runs enqueue-many [{"task":"echo","requires":{"site":{"is":"berlin"}}}]`, 2, `requires`)
	}, scheduler.WithLabel("site", "berlin"))
}
