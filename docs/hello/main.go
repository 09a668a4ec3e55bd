// Hello is the program shown in the README. It enqueues a run and prints its
// result.
package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/escapement-go/scheduler"
)

// Email is the input of SendEmail.
type Email struct{ To, Subject string }

// SendEmail is a task: a name with typed input and output.
var SendEmail = scheduler.NewTask[Email, string]("email.send", scheduler.Timeout(time.Minute))

func send(_ context.Context, e Email) (string, error) { return "sent to " + e.To, nil }

func main() {
	ctx := context.Background()
	s, err := scheduler.New(
		scheduler.WithEdition(2027), // the recommended defaults
		scheduler.WithDataDir("data"),
		scheduler.WithHandler(SendEmail, send),
	)
	check(err)
	check(s.Start(ctx))

	// Once Enqueue returns, the run is on disk and survives a crash.
	run, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"})
	check(err)

	result, err := run.Wait(ctx)
	check(err)
	fmt.Println(result) // sent to a@example.com

	check(s.Shutdown(ctx))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
