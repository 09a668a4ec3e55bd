package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/cli/cmdline"
	"github.com/escapement-go/scheduler/internal/cli/exit"
)

func (a *app) notef(format string, args ...any) {
	a.writeStderr(cmdline.EscapeControls(fmt.Sprintf(format, args...)) + "\n")
}

func (a *app) writeStderr(text string) {
	_, _ = fmt.Fprint(a.Stderr, text) // there is nowhere to report a failure
}

// confirm returns nil if --yes is set or the user agrees to the question.
func (a *app) confirm(ctx context.Context, question string) error {
	if a.yes {
		return nil
	}
	if !a.IsTerminal(a.Stdin) {
		return exit.Errorf(exit.Usage, "%s Pass --yes to confirm", question)
	}

	a.writeStderr(cmdline.EscapeControls(question) + " [y/N] ")
	answers := make(chan string, 1)
	go func() { // a terminal read cannot be interrupted; it ends with the process
		line, _ := bufio.NewReader(a.Stdin).ReadString('\n')
		answers <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case answer := <-answers:
		if answer == "y" || answer == "yes" {
			return nil
		}
	case <-ctx.Done():
	}
	return errors.New("aborted; nothing was changed")
}

// showProgress prints status and the elapsed time to standard error until stop is
// called: in place every second on a terminal, and otherwise every ten seconds.
// status is called on another goroutine.
func (a *app) showProgress(status func() string) (stop func()) {
	interval, clearLine, newline := 10*time.Second, "", "\n"
	if a.IsTerminal(a.Stderr) {
		interval, clearLine, newline = time.Second, "\r\x1b[K", ""
	}

	var wg sync.WaitGroup
	done, start := make(chan struct{}), time.Now()
	wg.Go(func() {
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		for {
			select {
			case <-ticker.C:
				a.writeStderr(fmt.Sprintf("%s%s (%v)%s", clearLine, cmdline.EscapeControls(status()), time.Since(start).Round(time.Second), newline))
			case <-done:
				a.writeStderr(clearLine)
				return
			}
		}
	})
	return func() {
		close(done)
		wg.Wait()
	}
}
