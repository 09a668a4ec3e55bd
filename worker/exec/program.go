package exec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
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

// A Program is what a worker does for a task of [Command].
type Program struct {
	// Path is that of the program, or its name, which New looks up in the PATH of this process. In a container it takes the
	// place of the image's entry point; "" leaves that.
	Path string

	// Args are its arguments. Where one has {name}, the value of that parameter is put in. It stays one argument, whatever the
	// value, and no shell reads it. A value that begins with "-" is refused at the beginning of an argument, where it would be an
	// option, unless an earlier argument is "--".
	Args []string

	// Env is the environment, together with PATH, which is that of this process unless Env has one, and with
	//
	//	ESCAPEMENT_RUN_ID, ESCAPEMENT_TASK, ESCAPEMENT_ATTEMPT, ESCAPEMENT_FENCE  which run and which attempt it is
	//	ESCAPEMENT_IDEMPOTENCY_KEY what to give to other services, see [scheduler.Execution.IdempotencyKey]
	//	ESCAPEMENT_SCHEDULED_AT    for which time the run was meant, such as 2026-01-02T03:04:05Z
	//	ESCAPEMENT_PARAM_TARGET    the value of the parameter "target"
	//	ESCAPEMENT_UNITS_GPU       which ones of the resource "gpu" it has, such as 4,5; see [scheduler.Uses]
	//	ESCAPEMENT_RESULT          a file: what is written there as JSON is the result, see Exit
	//	TRACEPARENT                the trace, if there is one
	//
	// Nothing else of this process's environment is seen.
	Env map[string]string

	// Dir is the working folder. Default: a new and empty one, which is removed at the end.
	Dir string

	Params Params         // what callers have to say; default: nothing
	Extra  *regexp.Regexp // what each of their further arguments must match as a whole; default: there may be none
	Stdin  bool           // whether they may give an input

	// Secrets are variables of the environment that are fetched for each attempt. In all that the program writes, and in the texts
	// of errors, each secret is replaced by ***, also where it is in base64, in JSON or in an address. Secrets of less than six
	// bytes are not looked for, nor is what the program writes to $ESCAPEMENT_RESULT.
	Secrets map[string]Secret

	// User is who executes it: a name, or numbers such as "1000:1000". Default: the user of this process. If that is root, User
	// must be given, and may be "root".
	User string

	// Limits bound all of its processes together.
	Limits Limits

	// Grace is how long its processes have after SIGTERM. Default: 10 s. While the scheduler shuts down it is a second at most,
	// after the time of WithDrainTimeout. If the run's lease is lost there is none.
	Grace time.Duration

	// Judge says what an end of the program means: nil, the run has succeeded; an error, it is retried; one of
	// [scheduler.Permanent], it has failed. Default: 0 is success; 64, 65, 77, 78, 126 and 127 are permanent; the others are
	// retried. It is not asked about a program that was told to stop.
	Judge func(Exit) error
}

// Limits bound the processes of an attempt. Zero is no limit. They need Linux and a cgroup that this process may divide: as a
// systemd service, with Delegate=yes and DelegateSubgroup=main. Otherwise New refuses them. In a container the engine enforces
// them.
type Limits struct {
	Memory    int64   // bytes, without swap; when they are used up, all processes are killed
	CPU       float64 // processors
	Processes int     // threads count too
}

// WithCommand makes this scheduler execute a program for each run of the task.
func WithCommand(task scheduler.Task[Args, Exit], p Program) scheduler.Option {
	path, err := findProgram(p.Path)
	declared, faults := p.compile()
	seat, unfit := findSeat(&p)
	if err := invalid(task.Name(), err, faults, unfit); err != nil {
		return root.InvalidOption(err)
	}

	declared.Path = path
	c := &command{declared, seat}
	return scheduler.WithHandler(task, c.run)
}

// root lets options be refused.
var root = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()

// findProgram returns the absolute path of a program.
func findProgram(path string) (string, error) {
	if path == "" {
		return "", fmt.Errorf("a program needs a Path: %w", scheduler.ErrInvalid)
	}
	found, err := osexec.LookPath(path)
	if err != nil {
		return "", fmt.Errorf("%w: %w", scheduler.ErrInvalid, err)
	}
	return filepath.Abs(found)
}

const defaultGrace = 10 * time.Second

// compile checks what programs here and in containers have in common.
func (p Program) compile() (Program, error) {
	params, err := p.Params.compile()
	faults := []error{err}

	for _, arg := range p.Args {
		faults = append(faults, p.Params.uses(arg))
	}
	if code := codeWithParams(p.Path, p.Args); code != "" {
		faults = append(faults, fmt.Errorf("a parameter would become code in %q: let the code read $ESCAPEMENT_PARAM_NAME: %w", code, scheduler.ErrInvalid))
	}

	for _, name := range slices.Sorted(maps.Keys(p.Env)) {
		faults = append(faults, checkVariable(name))
	}
	for _, name := range slices.Sorted(maps.Keys(p.Secrets)) {
		faults = append(faults, checkVariable(name))
		if _, twice := p.Env[name]; twice || p.Secrets[name] == nil {
			faults = append(faults, fmt.Errorf("secret %q is nil, or in Env too: %w", name, scheduler.ErrInvalid))
		}
	}

	if l := p.Limits; l.Memory < 0 || l.CPU < 0 || l.Processes < 0 || p.Grace < 0 {
		faults = append(faults, fmt.Errorf("a limit or Grace is below zero: %w", scheduler.ErrInvalid))
	}

	p.Params, p.Grace = params, cmp.Or(p.Grace, defaultGrace)
	if p.Extra != nil {
		var err error
		if p.Extra, err = whole(p.Extra); err != nil {
			faults = append(faults, fmt.Errorf("further arguments: %w", err))
		}
	}
	if p.Judge == nil {
		p.Judge = judge
	}
	return p, errors.Join(faults...)
}

func checkVariable(name string) error {
	if name == "" || strings.ContainsAny(name, "=\x00") || strings.HasPrefix(name, "ESCAPEMENT_") {
		return fmt.Errorf("environment variable %q: the name is not possible, or is the scheduler's: %w", name, scheduler.ErrInvalid)
	}
	return nil
}

// Programs that read an argument as code.
var (
	// After an option such as -c, or in one. Some of them hand it to a shell.
	interpreter = regexp.MustCompile(`^(?:(?:ba|da|z|k|mk|a|fi|c|tc)?sh|busybox|pypy|python|perl|ruby|node|nodejs|deno|bun|php|lua|luajit|tclsh|` +
		`osascript|powershell|pwsh|cmd|su|runuser|script|flock)[0-9.]*(?:\.exe)?$`)
	codeFollows = regexp.MustCompile(`^(?:-[A-Za-z]*[cerpCER][A-Za-z]*|--eval|--print|--command|-Command|/[cCkK])$`)
	codeWithin  = regexp.MustCompile(`^(?:-[cerE]|--(?:eval|print|command)=)`)

	filter = regexp.MustCompile(`^(?:[gmn]?awk|g?sed)$`) // the first argument that is no option, nor the value of one
	joined = regexp.MustCompile(`^(?:ssh|watch)$`)       // all arguments together: a shell gets them
)

// codeWithParams returns an argument that a program reads as code, as after "sh -c", and that has a parameter; "" if there is none. What
// comes after the code is data again.
func codeWithParams(path string, args []string) string {
	program := filepath.Base(path)
	code := false // is next, perhaps after further options, as in "sh -c -x"
	file := false // was named, so that what follows is its arguments

	for i, arg := range args {
		option, read := strings.HasPrefix(arg, "-"), false
		switch {
		case interpreter.MatchString(program):
			read = code || !file && codeWithin.MatchString(arg)
			code = codeFollows.MatchString(arg) || code && option
		case filter.MatchString(program):
			read = !file && !option && (i == 0 || args[i-1] != "-v" && args[i-1] != "-F")
			option = !read // the value of an option is none of the arguments
		case joined.MatchString(program):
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

// prepare returns the arguments and the secrets of an attempt, if the caller has given what it may.
func (p *Program) prepare(ctx context.Context, in Args) (args []string, secrets map[string]string, err error) {
	if err := p.check(in); err != nil {
		return nil, nil, err
	}
	if args, err = p.arguments(in); err != nil {
		return nil, nil, err
	}
	secrets, err = fetch(ctx, p.Secrets)
	return args, secrets, err
}

// check says what is wrong with what a caller has given.
func (p *Program) check(in Args) error {
	if err := p.Params.check(in.Params); err != nil {
		return scheduler.Permanent(err)
	}
	switch {
	case len(in.Extra) > 0 && p.Extra == nil:
		return refuse("this task takes no further arguments")
	case in.Stdin != "" && !p.Stdin:
		return refuse("this task takes no input")
	}
	for i, arg := range in.Extra {
		if !p.Extra.MatchString(arg) || strings.ContainsRune(arg, 0) {
			return refuse("further argument %d does not match %s", i+1, given(p.Extra))
		}
	}
	return nil
}

// arguments puts the values of a caller into the arguments.
func (p *Program) arguments(in Args) ([]string, error) {
	args := make([]string, 0, len(p.Args)+len(in.Extra))
	for _, arg := range p.Args {
		filled := fill(arg, func(name string) string { return in.Params[name] })
		if strings.HasPrefix(filled, "-") && !strings.HasPrefix(arg, "-") && !slices.Contains(args, "--") {
			return nil, refuse("parameter %q begins with \"-\", and would be an option", placeholders(arg)[0])
		}
		args = append(args, filled)
	}
	return append(args, in.Extra...), nil
}

// environment returns what programs are told, here and in containers.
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
	for _, use := range worker.Current(ctx).Run().Spec.Uses {
		if which := x.Units(use.Name); which != nil {
			add("ESCAPEMENT_UNITS_"+variable(use.Name), strings.Trim(strings.ReplaceAll(fmt.Sprint(which), " ", ","), "[]"))
		}
	}
	if trace := traceparent(ctx); trace != "" {
		add("TRACEPARENT", trace)
	}
	return env
}

// variable returns a name as a part of a variable's: of "ffmpeg-4" it is FFMPEG_4.
func variable(name string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' {
			return r
		}
		return '_'
	}, strings.ToUpper(name))
}

// path is the PATH of programs that are given none.
func (p *Program) path() []string {
	if _, given := p.Env["PATH"]; given {
		return nil
	}
	return []string{"PATH=" + os.Getenv("PATH")}
}
