package scheduler_test

import (
	"context"
	"fmt"
	"log"

	"github.com/escapement-go/scheduler"
)

func ExampleNewError() {
	type Bounce struct{ Code int }
	bounced := scheduler.NewError[Bounce]("email.bounced")

	ctx := context.Background()
	s := begin(scheduler.WithHandler(SendEmail, func(context.Context, Email) (string, error) {
		return "", scheduler.Permanent(bounced.With(Bounce{Code: 550}))
	}))
	run, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"})
	if err != nil {
		log.Fatal(err)
	}

	_, err = run.Wait(ctx)
	if bounce, ok := bounced.Match(err); ok {
		fmt.Println("bounced with code", bounce.Code)
	}
	if err := s.Shutdown(ctx); err != nil {
		log.Fatal(err)
	}
	// Output: bounced with code 550
}
