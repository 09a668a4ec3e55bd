//go:build unix

package docs_test

import (
	"context"
	"fmt"
	"log"
	"os/exec"
	"time"

	"github.com/escapement-go/scheduler"
)

var Convert = scheduler.NewJob[string]("convert", scheduler.Timeout(time.Minute))

func convert(ctx context.Context, file string) error {
	run := scheduler.Current(ctx)
	run.Logger().Info("converts", "file", file)
	cmd := exec.CommandContext(ctx, "sh", "-c", "echo 3 pages")
	cmd.Stdout = run.Output()
	return cmd.Run()
}

func printLog(ctx context.Context, s *scheduler.Scheduler, id scheduler.RunID) error {
	for line, err := range s.Logs(ctx, id, scheduler.LogFilter{Follow: true}) {
		if err != nil {
			return err
		}
		fmt.Println(line.Source, line.Text)
	}
	return nil
}

func Example_logs() {
	ctx := context.Background()
	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithoutDataDir(), scheduler.WithFunc(Convert, convert), quiet)
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	defer s.Shutdown(ctx)

	run, err := Convert.Enqueue(ctx, s, "letter.odt")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(printLog(ctx, s, run.ID()))
	// Output:
	// log converts file=letter.odt
	// output 3 pages
	// <nil>
}
