// This program runs the named schedules of an imported directory and prints their output.
package main

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"os"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/exec"
)

func main() {
	ctx := context.Background()
	s, err := scheduler.New(append(ImportedOptions(), scheduler.WithoutDataDir(), scheduler.WithScheduleFile(os.Args[1]), scheduler.WithLogger(slog.New(slog.DiscardHandler)))...)
	check(err)
	check(s.Start(ctx))
	for _, name := range os.Args[2:] {
		id, err := s.RunNow(ctx, name)
		check(err)
		exit, err := exec.Command(name).Future(s, id).Wait(ctx)
		check(err)
		fmt.Print(exit.Output)
	}
	check(s.Shutdown(ctx))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
