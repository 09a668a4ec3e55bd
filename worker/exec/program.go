package exec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	osexec "os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/worker"
)

// A Program describes the process that a worker runs for a [Command] task.
type Program struct {
	// Path is the executable's path, or a name to look up in this process's PATH.
	// In a container, a non-empty Path overrides the image's entry point.
	Path string

	// Args are the arguments, with each {name} replaced by that parameter. Values
	// are never split or interpreted by a shell. A value that would make an
	// argument start with "-" is rejected, unless an earlier argument is "--".
	Args []string

	// Env sets environment variables. Only PATH is inherited from this process, and on
	// Windows the system's variables, such as TEMP. Env overrides them. The scheduler adds:
	//
	//	ESCAPEMENT_RUN_ID, ESCAPEMENT_TASK, ESCAPEMENT_ATTEMPT, ESCAPEMENT_FENCE
	//	ESCAPEMENT_IDEMPOTENCY_KEY see [scheduler.Execution.IdempotencyKey]
	//	ESCAPEMENT_SCHEDULED_AT    scheduled time, such as 2026-01-02T03:04:05Z
	//	ESCAPEMENT_TICK_TIME       if any, such as 2026-03-01T09:00:00+11:00; see [scheduler.Execution.TickTime]
	//	ESCAPEMENT_PERIOD_START    with ESCAPEMENT_PERIOD_END, likewise; see [scheduler.Execution.Period]
	//	ESCAPEMENT_PARAM_TARGET    value of the parameter "target"
	//	ESCAPEMENT_UNITS_GPU       assigned units of the resource "gpu", such as 4,5; see [scheduler.Uses]
	//	ESCAPEMENT_SHARD_INDEX     with ESCAPEMENT_SHARD_COUNT; see [scheduler.Execution.Shard]
	//	ESCAPEMENT_RESULT          file to write a JSON result to; see Exit
	//	TRACEPARENT, TRACESTATE    trace context, if any
	Env map[string]string

	// Dir is the working directory. Default: a temporary one, removed afterward.
	Dir string

	Params Params         // required parameters; default: none
	Extra  *regexp.Regexp // pattern that each extra argument must match entirely; default: none allowed
	Stdin  bool           // whether callers may supply standard input

	// Secrets are environment variables fetched for each attempt. They are replaced
	// by *** in output and errors, including their base64, JSON and URL encodings.
	// Secrets shorter than six bytes and the contents of $ESCAPEMENT_RESULT are not
	// redacted.
	Secrets map[string]Secret

	// User is the user to run as: a name, or IDs such as "1000:1000". Default: this
	// process's user. If that is root on Linux, User is required, and may be "root".
	// On other systems, a command can run only as this process's user.
	User string

	// Limits apply to all of an attempt's processes combined.
	Limits Limits

	// Grace is the delay between SIGTERM and SIGKILL. Default: 10 s. It is at most
	// one second once the shutdown drain timeout expires, and zero if the lease is lost.
	// On Linux, it is also how long a command's background processes, other than
	// daemons, may keep running after the program exits.
	Grace time.Duration

	// Judge classifies an exit: nil is success, a [scheduler.Permanent] error fails
	// the run, and any other error is retried. By default 0 succeeds; 64, 65, 77,
	// 78, 126 and 127 fail permanently; the rest are retried. It is not called for
	// a program that the scheduler stopped.
	Judge func(Exit) error

	// LiteralArgs disables placeholders in Args, for scripts that contain text
	// such as ${name} or awk's {print}. Parameters remain in the environment.
	LiteralArgs bool

	// MaskEnv names variables of Env whose values are hidden from people, but not from
	// programs. They are masked like Secrets, except in [Exit].Output.
	MaskEnv []string
}

// Limits caps the resources of an attempt. Zero means unlimited. For a [Container],
// the container engine enforces the limits. For a [Command], limits require Linux and
// a delegated cgroup (under systemd, Delegate=yes and DelegateSubgroup=main);
// otherwise [scheduler.New] fails.
type Limits struct {
	Memory    int64   // bytes, with swap disabled; exceeding it kills all processes
	CPU       float64 // cores
	Processes int     // including threads
}

// WithCommand registers a handler that runs p for each attempt of the task.
func WithCommand(task scheduler.Task[Args, Exit], p Program) scheduler.Option {
	c, err := newCommandRunner(p)
	if err != nil {
		return root.InvalidOption(invalid(task.Name(), err))
	}
	return c.Params.register(task.Name(), scheduler.WithHandler(task, c.run))
}

// root gives access to internals of package scheduler.
var root = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()

func findProgram(path string) (string, error) {
	if path == "" {
		return "", fmt.Errorf("program requires a Path: %w", scheduler.ErrInvalid)
	}
	found, err := osexec.LookPath(path)
	if err != nil {
		return "", fmt.Errorf("%w: %w", scheduler.ErrInvalid, err)
	}
	return filepath.Abs(found)
}

const defaultGrace = 10 * time.Second

// compile validates the fields shared by commands and containers and applies defaults.
func (p Program) compile() (Program, error) {
	params, err := p.Params.compile()
	errs := []error{err}

	templates := p.Args
	if p.LiteralArgs {
		templates = nil
	}
	for _, arg := range templates {
		errs = append(errs, p.Params.checkPlaceholders(arg))
	}
	if code := codeWithParams(p.Path, templates); code != "" {
		errs = append(errs, fmt.Errorf("argument %q is executed as code, so it must not contain a {name} placeholder; read the environment variable ESCAPEMENT_PARAM_<NAME> instead: %w", code, scheduler.ErrInvalid))
	}

	for _, name := range slices.Sorted(maps.Keys(p.Env)) {
		errs = append(errs, checkVariable(name))
	}
	for _, name := range p.MaskEnv {
		if _, ok := p.Env[name]; !ok {
			errs = append(errs, fmt.Errorf("MaskEnv names %q, which is not in Env: %w", name, scheduler.ErrInvalid))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(p.Secrets)) {
		errs = append(errs, checkVariable(name))
		if _, duplicate := p.Env[name]; duplicate || p.Secrets[name] == nil {
			errs = append(errs, fmt.Errorf("secret %q must not be nil and must not share its name with a variable in Env: %w", name, scheduler.ErrInvalid))
		}
	}

	if l := p.Limits; l.Memory < 0 || l.CPU < 0 || l.Processes < 0 || p.Grace < 0 {
		errs = append(errs, fmt.Errorf("Limits.Memory, Limits.CPU, Limits.Processes and Grace must not be negative: %w", scheduler.ErrInvalid))
	}

	p.Params, p.Grace = params, cmp.Or(p.Grace, defaultGrace)
	if p.Extra != nil {
		var err error
		if p.Extra, err = anchor(p.Extra); err != nil {
			errs = append(errs, fmt.Errorf("invalid Program.Extra pattern: %w", err))
		}
	}
	if p.Judge == nil {
		p.Judge = judge
	}
	return p, errors.Join(errs...)
}

func checkVariable(name string) error {
	if name == "" || strings.ContainsAny(name, "=\x00") || strings.HasPrefix(name, "ESCAPEMENT_") {
		return fmt.Errorf("environment variable %q: name is invalid or reserved: %w", name, scheduler.ErrInvalid)
	}
	return nil
}

// Programs that execute an argument as code.
var (
	// Interpreters take code in or after a flag such as -c.
	interpreter = regexp.MustCompile(`^(?:(?:ba|da|z|k|mk|a|fi|c|tc)?sh|busybox|pypy|python|perl|ruby|node|nodejs|deno|bun|php|lua|luajit|tclsh|` +
		`osascript|powershell|pwsh|cmd|su|runuser|script|flock)[0-9.]*(?:\.exe)?$`)
	codeFollows = regexp.MustCompile(`^(?:-[A-Za-z]*[cerpCER][A-Za-z]*|--eval|--print|--command|-Command|/[cCkK])$`)
	codeWithin  = regexp.MustCompile(`^(?:-[cerE]|--(?:eval|print|command)=)`)

	textFilter   = regexp.MustCompile(`^(?:[gmn]?awk|g?sed)$`) // the first positional argument is code
	shellWrapper = regexp.MustCompile(`^(?:ssh|watch)$`)       // all arguments are passed to a shell
)

// codeWithParams detects a risk of code injection. It returns the first argument that
// has a {name} placeholder and would run as code, such as the script after "sh -c",
// or "" if there is none. Arguments passed to a script count as data.
func codeWithParams(path string, args []string) string {
	program := filepath.Base(path)
	code := false // code comes next, possibly after more flags, as in "sh -c -x"
	file := false // a script was named, so the rest are its arguments

	for i, arg := range args {
		option, read := strings.HasPrefix(arg, "-"), false
		switch {
		case interpreter.MatchString(program):
			read = code || !file && codeWithin.MatchString(arg)
			code = codeFollows.MatchString(arg) || code && option
		case textFilter.MatchString(program):
			read = !file && !option && (i == 0 || args[i-1] != "-v" && args[i-1] != "-F")
			option = !read // a flag's value is not positional
		case shellWrapper.MatchString(program):
			read = true
		}
		if read && len(placeholders(arg)) > 0 {
			return arg
		}

		file = file || !option
		if name := filepath.Base(arg); interpreter.MatchString(name) { // as in "env sh -c"
			program, code, file = name, false, false
		}
	}
	return ""
}

func (p *Program) prepare(ctx context.Context, in Args) (args []string, secrets map[string]string, err error) {
	if err := p.check(in); err != nil {
		return nil, nil, err
	}
	if args, err = p.arguments(in); err != nil {
		return nil, nil, err
	}
	secrets, err = fetchSecrets(ctx, p.Secrets)
	return args, secrets, err
}

func (p *Program) check(in Args) error {
	if err := p.Params.check(in.Params); err != nil {
		return scheduler.Permanent(err)
	}
	switch {
	case len(in.Extra) > 0 && p.Extra == nil:
		return permanentf("task does not accept extra arguments")
	case in.Stdin != "" && !p.Stdin:
		return permanentf("task does not accept standard input")
	}
	for i, arg := range in.Extra {
		if !p.Extra.MatchString(arg) || strings.ContainsRune(arg, 0) {
			return permanentf("extra argument %d does not match %s", i+1, unanchored(p.Extra))
		}
	}
	return nil
}

func (p *Program) arguments(in Args) ([]string, error) {
	if p.LiteralArgs {
		return slices.Concat(p.Args, in.Extra), nil
	}
	args := make([]string, 0, len(p.Args)+len(in.Extra))
	for _, arg := range p.Args {
		filled := fill(arg, func(name string) string { return in.Params[name] })
		if strings.HasPrefix(filled, "-") && !strings.HasPrefix(arg, "-") && !slices.Contains(args, "--") {
			return nil, permanentf("parameter %q starts with \"-\" and would be parsed as a flag", placeholders(arg)[0])
		}
		args = append(args, filled)
	}
	return append(args, in.Extra...), nil
}

// environment returns the environment variables shared by commands and containers.
func (p *Program) environment(ctx context.Context, in Args, secrets map[string]string) []string {
	env := make([]string, 0, len(p.Env)+len(secrets)+len(in.Params)+8)
	add := func(name, value string) { env = append(env, name+"="+value) }

	for _, from := range []map[string]string{p.Env, secrets} {
		for _, name := range slices.Sorted(maps.Keys(from)) {
			add(name, from[name])
		}
	}
	for _, name := range slices.Sorted(maps.Keys(in.Params)) {
		add("ESCAPEMENT_PARAM_"+strings.ToUpper(name), in.Params[name])
	}

	x := scheduler.Current(ctx)
	add("ESCAPEMENT_RUN_ID", x.ID().String())
	add("ESCAPEMENT_IDEMPOTENCY_KEY", x.IdempotencyKey().String())
	add("ESCAPEMENT_TASK", x.Task())
	add("ESCAPEMENT_ATTEMPT", fmt.Sprint(x.Attempt()))
	add("ESCAPEMENT_FENCE", fmt.Sprint(x.Fence()))
	add("ESCAPEMENT_SCHEDULED_AT", x.ScheduledAt().Format(time.RFC3339))
	if tick, ok := x.TickTime(); ok {
		add("ESCAPEMENT_TICK_TIME", tick.Format(time.RFC3339))
	}
	if start, end, ok := x.Period(); ok {
		add("ESCAPEMENT_PERIOD_START", start.Format(time.RFC3339))
		add("ESCAPEMENT_PERIOD_END", end.Format(time.RFC3339))
	}
	index, count := x.Shard()
	add("ESCAPEMENT_SHARD_INDEX", fmt.Sprint(index))
	add("ESCAPEMENT_SHARD_COUNT", fmt.Sprint(count))
	for _, use := range worker.Current(ctx).Run().Spec.Uses {
		if units := x.Units(use.Name); units != nil {
			add("ESCAPEMENT_UNITS_"+envName(use.Name), strings.Trim(strings.ReplaceAll(fmt.Sprint(units), " ", ","), "[]"))
		}
	}
	passTrace(ctx, add)
	return env
}

// envName converts a name such as "ffmpeg-4" to FFMPEG_4.
func envName(name string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, strings.ToUpper(name))
}
