package exec

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/escapement-go/scheduler"
)

// Args is the input of a [Command] task. The run fails permanently if the worker's
// [Program] does not allow these parameters, extra arguments or standard input.
type Args struct {
	Params map[string]string `json:"params,omitempty"` // see [Program].Params
	Extra  []string          `json:"extra,omitempty"`  // appended to [Program].Args
	Stdin  string            `json:"stdin,omitempty"`  // the program's standard input
}

// Exit is the result of a [Command] task.
type Exit struct {
	Code   int             `json:"code"`             // 128+n if killed by signal n
	Output string          `json:"output,omitempty"` // last 4 KiB of standard output
	Result json.RawMessage `json:"result,omitempty"` // JSON written to the file $ESCAPEMENT_RESULT

	// MaskedOutput is Output without the values of [Program].MaskEnv, if it has any. The
	// console, its API and the advisor show it in place of Output.
	MaskedOutput string `json:"masked_output,omitempty"`
}

// Command declares a task that runs a program; see [WithCommand] and
// [WithContainer]. The options are defaults for its runs. Set a
// [scheduler.Timeout], or a hung program runs forever.
func Command(name string, defaults ...scheduler.RunOption) scheduler.Task[Args, Exit] {
	return scheduler.NewTask[Args, Exit](name, defaults...)
}

// judge converts an exit code to an error. It is the default [Program].Judge.
func judge(e Exit) error {
	err := fmt.Errorf("exit code %d", e.Code)
	switch e.Code {
	case 0:
		return nil
	case 64, 65, 77, 78: // sysexits.h: EX_USAGE, EX_DATAERR, EX_NOPERM, EX_CONFIG
		return scheduler.Permanent(err)
	case 126, 127: // shell: not executable, not found
		return scheduler.Permanent(err)
	}
	if signal := e.Code - 128; signal > 0 && signal <= 64 { // excludes 255, which ssh, Perl and PHP use
		return fmt.Errorf("%w: killed by signal %d", err, signal)
	}
	return err
}

// A programError adds the end of a program's stderr to an error. Its message shows the
// last stderr line before the others, so that one-line summaries include that line.
type programError struct {
	err    error
	stderr string
}

func (f *programError) Error() string {
	output := strings.TrimSpace(f.stderr)
	if output == "" {
		return f.err.Error()
	}
	last := output[strings.LastIndexByte(output, '\n')+1:]
	if last == output {
		return f.err.Error() + ": " + last
	}
	return f.err.Error() + ": " + last + "\n\n" + output
}

func (f *programError) Unwrap() error { return f.err }

func permanentf(format string, args ...any) error {
	return scheduler.Permanent(fmt.Errorf(format, args...))
}

func invalid(task string, errs ...error) error {
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("task %q: %w", task, err)
	}
	return nil
}
