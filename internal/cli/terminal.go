package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"
)

// isControl reports whether r could control a terminal or reorder its text.
func isControl(r rune) bool {
	return unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp)
}

// escapeControls replaces control characters and invalid UTF-8 with Go escape sequences.
func escapeControls(text string) string {
	var b strings.Builder
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		char := text[:size]
		if isControl(r) || r == utf8.RuneError && size == 1 {
			char = strings.Trim(strconv.QuoteToASCII(char), `"`)
		}
		b.WriteString(char)
		text = text[size:]
	}
	return b.String()
}

func (a *app) notef(format string, args ...any) {
	a.writeStderr(escapeControls(fmt.Sprintf(format, args...)) + "\n")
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
		return exitErrorf(exitUsage, "%s Pass --yes to confirm", question)
	}

	a.writeStderr(escapeControls(question) + " [y/N] ")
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
				a.writeStderr(fmt.Sprintf("%s%s (%v)%s", clearLine, escapeControls(status()), time.Since(start).Round(time.Second), newline))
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
