// Command commands runs an external program as a task: a directory backup, both
// nightly and on demand. The worker defines the program and the allowed parameters.
//
//	go run ./examples/commands
//
// Ctrl-C stops it and any running backup. With -once, it exits after one backup.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"os"
	"os/signal"
	"os/user"
	"regexp"
	"syscall"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/exec"
)

// Backup is a task that runs a command. Producers and workers share this declaration.
var Backup = exec.Command("backup", scheduler.Timeout(time.Hour))

// script reads parameters from the environment and writes the run's result to
// $ESCAPEMENT_RESULT.
const script = `
	set -e
	echo "backing up $ESCAPEMENT_PARAM_FOLDER for $ESCAPEMENT_SCHEDULED_AT"
	file=$TARGET/$ESCAPEMENT_PARAM_FOLDER.tar
	new=$file.$ESCAPEMENT_FENCE # unique per attempt, since backups may overlap
	trap 'rm -f "$new"' EXIT
	trap 'exit 143' TERM # otherwise sh skips the EXIT trap on SIGTERM
	tar -cf "$new" "$ESCAPEMENT_PARAM_FOLDER"
	mv "$new" "$file" # never replace a good backup with a partial one
	printf '{"file": "%s", "bytes": %d}' "$file" "$(wc -c < "$file")" > "$ESCAPEMENT_RESULT"
`

func main() {
	once := flag.Bool("once", false, "exit after one backup")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second Ctrl-C exits immediately
	if err := run(ctx, *once); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, once bool) error {
	source, target, err := createDirs()
	if err != nil {
		return err
	}
	defer os.RemoveAll(source)
	defer os.RemoveAll(target)
	me, err := user.Current()
	if err != nil {
		return err
	}

	s, err := scheduler.New(
		scheduler.WithEdition(2027),
		scheduler.WithoutDataDir(), // in production, use WithDataDir so that missed ticks are caught up
		exec.WithCommand(Backup, exec.Program{
			Path: "sh", Args: []string{"-c", script},
			Dir: source, Env: map[string]string{"TARGET": target},
			Params: exec.Params{"folder": regexp.MustCompile(`photos|letters`)},
			User:   me.Username,
		}),
		scheduler.WithSchedule("nightly-photos", scheduler.Cron("0 3 * * *"), Backup.With(dirArgs("photos"))),
		scheduler.WithLogger(slog.New(slog.DiscardHandler)), // hide the deliberate failure below
	)
	if err != nil {
		return err
	}
	if err := s.Start(ctx); err != nil {
		return err
	}
	defer func() {
		end, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second) // drain timeout
		defer cancel()
		_ = s.Shutdown(end)
	}()

	// Trigger the nightly schedule now.
	id, err := s.RunNow(ctx, "nightly-photos")
	if err != nil {
		return err
	}

	// Stream the program's output from the run's log.
	for line, err := range s.Logs(ctx, id, scheduler.LogFilter{Follow: true}) {
		if err != nil {
			return err
		}
		fmt.Println("  |", line.Text)
	}
	exit, err := Backup.Future(s, id).Wait(ctx)
	if err != nil {
		return err
	}
	var archive struct {
		File  string
		Bytes int
	}
	if err := json.Unmarshal(exit.Result, &archive); err != nil {
		return err
	}
	fmt.Printf("%s has %d bytes\n", archive.File, archive.Bytes)

	// The worker rejects parameters that do not match its pattern.
	rejected, err := Backup.Enqueue(ctx, s, dirArgs("../../etc"))
	if err != nil {
		return err
	}
	_, err = rejected.Wait(ctx)
	fmt.Println(err)

	if !once {
		fmt.Println("the next backup is at 03:00; press Ctrl-C to exit")
		<-ctx.Done()
	}
	return nil
}

func dirArgs(name string) exec.Args {
	return exec.Args{Params: map[string]string{"folder": name}}
}

func createDirs() (source, target string, err error) {
	if source, err = os.MkdirTemp("", "commands-source-"); err != nil {
		return "", "", err
	}
	if target, err = os.MkdirTemp("", "commands-target-"); err != nil {
		return "", "", err
	}
	if err := os.Mkdir(source+"/photos", 0o755); err != nil {
		return "", "", err
	}
	return source, target, os.WriteFile(source+"/photos/cat.jpg", make([]byte, 100_000), 0o644)
}
