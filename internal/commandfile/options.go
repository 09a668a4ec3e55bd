package commandfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/netip"
	"os"
	"os/user"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/textparse"
	"github.com/escapement-go/scheduler/worker/exec"
)

// Options returns an option for each of f's tasks and then each queue and tenant, or all errors
// together. getenv supplies the secrets. [scheduler.New] makes further checks;
// see also [File.CheckHost].
func (f *File) Options(getenv func(string) string) ([]scheduler.Option, error) {
	var opts []scheduler.Option
	limits, errs := f.limitOptions()
	for i := range f.Commands {
		c := converter{Command: &f.Commands[i], getenv: getenv}
		opts = append(opts, c.option())
		for _, err := range c.errs {
			errs = append(errs, fmt.Errorf("line %d: task %q: %w", c.line, c.Task, err))
		}
	}
	return append(opts, limits...), errors.Join(errs...)
}

// CheckSecrets returns an error for each required secret that cannot be read now. The
// runs of its task fail until it can.
func (f *File) CheckSecrets(getenv func(string) string) (errs []error) {
	for _, c := range f.Commands {
		for _, name := range slices.Sorted(maps.Keys(c.Secrets)) {
			if _, err := c.Secrets[name].read(getenv); err != nil && !c.Secrets[name].Optional {
				errs = append(errs, fmt.Errorf("line %d: task %q: secret %s: %w", c.line, c.Task, name, err))
			}
		}
	}
	return errs
}

// A converter turns one command into an option, and collects the errors.
type converter struct {
	*Command
	getenv func(string) string
	errs   []error
}

func (c *converter) require(ok bool, format string, args ...any) {
	if !ok {
		c.errs = append(c.errs, fmt.Errorf(format, args...))
	}
}

func (c *converter) option() scheduler.Option {
	c.require(c.Task != "", "task is required")
	c.require(!c.AtBoot || len(c.Params) == 0, "at_boot cannot be combined with params")
	c.require(!c.AtBoot || c.options["debounce"] == nil, "at_boot cannot be combined with debounce")
	c.small("max_running", c.MaxRunning)
	if c.HTTP != nil {
		c.require(c.Container == nil && reflect.ValueOf(c.Program).IsZero(), "http cannot be combined with the fields of a program or container")
		return exec.WithHTTP(exec.HTTP(string(c.Task), c.defaults()...), c.endpoint())
	}

	task := exec.Command(string(c.Task), c.defaults()...)
	if in := c.Container; in != nil {
		c.require(!c.Login, "login cannot be combined with container")
		return exec.WithContainer(task, exec.Container{
			Image: string(in.Image), Socket: string(in.Socket), Network: string(in.Network), Volumes: stringList(in.Volumes), Init: in.Init,
		}, c.program())
	}
	c.require(c.Shell != "" || c.Path != "", "one of shell, path, container and http is required")
	return c.programOption(task)
}

func (c *converter) small(field string, n Count) int {
	c.require(n <= math.MaxInt32, "%s must be at most %d, got %d", field, math.MaxInt32, n)
	return int(n)
}

func (c *converter) duration(field string, text Text) time.Duration {
	d, err := textparse.Duration(string(text))
	c.require(err == nil, "%s: %v", field, err)
	return d
}

func (c *converter) program() exec.Program {
	p := exec.Program{
		Path: string(c.Path), Args: stringList(c.Args), LiteralArgs: c.LiteralArgs, Dir: string(c.Dir), User: string(c.User), Stdin: c.Stdin,
		Env: stringMap(c.Env), Params: c.params(), Secrets: c.secrets(),
		Limits: exec.Limits{Memory: int64(c.Memory), CPU: c.CPU, Processes: c.small("processes", c.Processes)},
	}
	if c.Grace != "" {
		p.Grace = c.duration("grace", c.Grace)
	}
	if c.Shell != "" {
		c.require(len(c.Args) == 0, "shell cannot be combined with args")
		p.Path, p.Args, p.LiteralArgs = cmp.Or(p.Path, defaultShell), []string{"-c", string(c.Shell)}, true
	}
	if c.Login {
		addSystemVariables(&p, systemVariableFiles...)
		addLogin(&p)
	}
	hidePlainSecrets(&p)
	return p
}

// addLogin sets the working directory and the variables that cron provides.
func addLogin(p *exec.Program) {
	account, err := user.Current()
	if p.User != "" {
		account, err = user.Lookup(p.User)
	}
	if err == nil { // an unknown user fails the attempt
		p.Env["HOME"] = cmp.Or(p.Env["HOME"], account.HomeDir)
		p.Env["USER"] = cmp.Or(p.Env["USER"], account.Username)
		p.Env["LOGNAME"] = account.Username
	}
	if _, err := os.Stat(p.Env["HOME"]); err == nil && p.Dir == "" { // system accounts may have no home
		p.Dir = p.Env["HOME"]
	}
}

func (c *converter) endpoint() exec.Endpoint {
	r := c.HTTP
	e := exec.Endpoint{
		Method: string(r.Method), URL: string(r.URL), Header: stringMap(r.Header), Body: string(r.Body), Params: c.params(), Secrets: c.secrets(),
	}
	for _, network := range r.Allow {
		prefix, err := netip.ParsePrefix(string(network))
		c.require(err == nil, "allow must list networks such as 127.0.0.0/8, got %q", network)
		e.Allow = append(e.Allow, prefix)
	}
	return e
}

func (c *converter) params() exec.Params {
	params := make(exec.Params)
	for name, pattern := range c.Params {
		if pattern == "word" {
			params[string(name)] = exec.Word
			continue
		}
		re, err := regexp.Compile(string(pattern))
		c.require(err == nil, "parameter %s: %v", name, err)
		params[string(name)] = re
	}
	return params
}

func (c *converter) secrets() map[string]exec.Secret {
	secrets, getenv := make(map[string]exec.Secret), c.getenv
	for name, s := range c.Secrets {
		sources := slices.DeleteFunc([]Text{s.Env, s.File, s.Value}, func(t Text) bool { return t == "" })
		c.require(len(sources) == 1, "secret %s needs either env or file, or else a value", name)
		if _, err := s.read(getenv); s.Optional && errors.Is(err, os.ErrNotExist) {
			continue
		}
		secrets[string(name)] = func(context.Context) (string, error) { return s.read(getenv) }
	}
	return secrets
}

// read returns the secret's current value. A missing one is an [os.ErrNotExist].
func (s Secret) read(getenv func(string) string) (string, error) {
	if s.Value != "" {
		return string(s.Value), nil
	}
	if s.File != "" {
		data, err := os.ReadFile(string(s.File))
		return strings.TrimSuffix(strings.TrimSuffix(string(data), "\n"), "\r"), err
	}
	if value := getenv(string(s.Env)); value != "" {
		return value, nil
	}
	return "", unsetError(s.Env)
}

type unsetError string

func (e unsetError) Error() string { return string(e) + " is not set" }
func (unsetError) Unwrap() error   { return os.ErrNotExist }

func stringList(list []Text) (out []string) {
	for _, item := range list {
		out = append(out, string(item))
	}
	return out
}

func stringMap(m map[Text]Text) map[string]string {
	out := make(map[string]string, len(m))
	for key, value := range m {
		out[string(key)] = string(value)
	}
	return out
}
