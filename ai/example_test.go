package ai_test

import (
	"context"
	"fmt"
	"log"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
)

func Example() {
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), scheduler.WithCron("clean-up", "* 3 * * *", func(context.Context) error { return nil }))
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	advisor, err := ai.New(s, ai.Config{}) // without a model
	if err != nil {
		log.Fatal(err)
	}
	findings, err := advisor.Findings(ctx)
	if err != nil {
		log.Fatal(err)
	}
	for _, f := range findings {
		fmt.Println(f.Schedule, f.Rule)
	}
	// Output: clean-up star-minute
}
