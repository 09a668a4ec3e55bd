// Package reload keeps the handlers of "escapement serve" up to date with its commands
// file. The file is the only source of commands: nothing reaches them through the API.
package reload

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/settle"
	"github.com/escapement-go/scheduler/store"
)

var root = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()

const (
	hostCheckInterval = 10 * time.Second

	keyError    = "error"
	keyPath     = "path"
	keyCommands = "commands" // a count
	keyReason   = "reason"
)

// Config locates a commands file.
type Config struct {
	Path   string                 // may be empty
	Read   func() ([]byte, error) // returns its text; called only once for a pipe
	Getenv func(string) string    // supplies secrets
	Logger *slog.Logger

	Supplemental bool // see [node.HandlerFeed]

	// Edition is that of the process. Its rules apply to the file even if that names none.
	Edition edition.Edition

	// Slots, if set, returns the concurrency for commands whose max_running add up to n.
	Slots func(n int) int

	// Fallback, if set, is where to keep a copy of the last valid version. [Load] uses the
	// copy if the file is missing, invalid or truncated.
	Fallback string

	StateFile string // see [settle.Reader]

	// Requests, if set, confirms a file for which [Load] waits; see [Commands.Watch].
	Requests <-chan os.Signal
}

// watchable reports whether the file can be read repeatedly. It need not exist yet.
func (cfg Config) watchable() bool {
	if cfg.Path == "" || cfg.Path == "-" {
		return false
	}
	info, err := os.Stat(cfg.Path)
	return err != nil || info.Mode().IsRegular()
}

// Commands holds the last valid version of a commands file.
type Commands struct {
	cfg     Config
	feed    *node.HandlerFeed
	file    atomic.Pointer[commandfile.File]
	watched bool // unlike a pipe, it can be read again

	// Owned by Watch.
	reader      *settle.Reader
	handled     int // the revision that was last applied or rejected
	observers   []func(*commandfile.File)
	text        []byte           // of file
	set         *node.HandlerSet // of file
	rejected    error            // why the file on disk is not in effect
	unavailable []health.Problem
}

// Load reads a commands file. A command that this machine cannot execute is not an error:
// it is reported, and its runs fail. Load waits while the file is being written.
func Load(ctx context.Context, cfg Config) (*Commands, error) {
	if err := cfg.checkFallback(); err != nil {
		return nil, &InvalidError{cfg.Fallback, err}
	}

	read := func(string) ([]byte, error) { return cfg.Read() }
	c := &Commands{cfg: cfg, watched: cfg.watchable(), reader: &settle.Reader{ReadFile: read, StateFile: cfg.StateFile}}

	var set *node.HandlerSet
	text, err := c.readInitial(ctx)
	if err == nil {
		set, err = c.accept(text)
	}
	if err != nil && cfg.HasFallback() && ctx.Err() == nil {
		set, err = c.acceptFallback(err)
	}
	if err != nil {
		return nil, err
	}
	c.feed = node.NewHandlerFeed(set)
	c.feed.Supplemental = cfg.Supplemental
	c.report()
	return c, nil
}

// readInitial returns the text of the file once it is completely written.
func (c *Commands) readInitial(ctx context.Context) ([]byte, error) {
	switch {
	case c.cfg.Path == "":
		return nil, nil
	case !c.watched:
		return c.cfg.Read()
	}

	poll := time.NewTicker(settle.PollInterval)
	defer poll.Stop()
	reading := c.reader.Read(c.cfg.Path)
	for warned := false; ; {
		c.handled = reading.Revision
		text, err := reading.File(c.cfg.Path)
		if err := cmp.Or(err, c.compareWithFallback(text)); err != nil {
			return nil, err
		}
		if reading.Incomplete == nil && (reading.Settled || !settle.EndsMidLine(text)) {
			c.reader.Accept(reading)
			return text, nil
		}

		if reading.Incomplete != nil && !warned {
			c.cfg.Logger.Warn("waiting for the commands file", keyError, reading.Incomplete)
			warned = true
		}
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-c.cfg.Requests:
			reading = c.reader.Confirm(c.cfg.Path)
		case <-poll.C:
			reading = c.reader.Read(c.cfg.Path)
		}
	}
}

// Slots returns the current concurrency of the process. It is safe for concurrent use.
func (c *Commands) Slots() int { return c.feed.Slots() }

// Option returns the option that makes one node or remote worker execute the commands.
func (c *Commands) Option() scheduler.Option { return root.HandlerFeed(c.feed) }

// File returns the version that is in effect. It is safe for concurrent use, and the
// caller must not modify the result.
func (c *Commands) File() *commandfile.File { return c.file.Load() }

// OnChange calls f with the current version, and with each later one just before its
// handlers take effect. Call it before [Commands.Watch].
func (c *Commands) OnChange(f func(*commandfile.File)) {
	c.observers = append(c.observers, f)
	f(c.File())
}

// Watch applies each complete edit until ctx is done. A value from requests confirms the
// commands file and the node's other files, which then wait only while they are open.
func (c *Commands) Watch(ctx context.Context, requests <-chan os.Signal) {
	poll, hostCheck := time.NewTicker(settle.PollInterval), time.NewTicker(hostCheckInterval)
	defer poll.Stop()
	defer hostCheck.Stop()

	for {
		select {
		case <-ctx.Done():
			if c.watched {
				c.reader.Read(c.cfg.Path) // records a copy that failed just before a restart
			}
			return
		case <-hostCheck.C:
			c.report()
		case <-requests:
			c.reload()
		case <-poll.C:
			c.poll()
		}
	}
}

func (c *Commands) reload() {
	c.cfg.Logger.Info("reloading the files")
	c.feed.ConfirmFiles()
	if c.watched {
		c.apply(c.reader.Confirm(c.cfg.Path))
	} else {
		c.publish(c.accept(c.text))
	}
}

func (c *Commands) poll() {
	if !c.watched {
		return
	}

	reading := c.reader.Read(c.cfg.Path)
	waiting := errors.Is(c.rejected, settle.ErrIncomplete)
	switch {
	case !reading.Settled:
	case reading.Revision != c.handled, waiting && reading.Incomplete == nil:
		c.apply(reading)
	case waiting:
		c.rejected = reading.Incomplete // the reason may have changed
	}
}

// apply makes the file of a reading the current version, unless it is invalid or incomplete.
func (c *Commands) apply(reading *settle.Reading) {
	c.handled = reading.Revision
	text, err := reading.File(c.cfg.Path)
	if err := cmp.Or(err, reading.Incomplete); err != nil {
		c.publish(nil, err)
		return
	}

	set, err := c.accept(text)
	if err == nil {
		c.reader.Accept(reading)
	}
	c.publish(set, err)
}

// publish feeds set to the process, or reports why the previous one stays.
func (c *Commands) publish(set *node.HandlerSet, err error) {
	c.rejected = err
	if err != nil {
		set = new(*c.set) // the schedule files are still reloaded
	}

	switch {
	case errors.Is(err, settle.ErrIncomplete):
		c.cfg.Logger.Warn("waiting for the commands file; keeping the previous commands", keyError, err)
	case err != nil:
		c.cfg.Logger.Error("commands file rejected; keeping the previous commands", keyPath, c.cfg.Path, keyError, err)
	case c.cfg.Path != "":
		c.cfg.Logger.Info("commands file applied", keyPath, c.cfg.Path, keyCommands, len(c.File().Commands))
	}
	c.feed.Publish(set)
	c.report()
}

// accept makes text the current version, if it is valid, and returns its handlers.
func (c *Commands) accept(text []byte) (set *node.HandlerSet, err error) {
	file := new(commandfile.File)
	if c.cfg.Path != "" {
		file, err = commandfile.Parse(text)
	}
	if err == nil {
		_, set, err = Handlers(file, c.cfg.Getenv)
	}
	if err == nil {
		err = errors.Join(checkUsersNamed(file), file.CheckEdition(c.cfg.Edition))
	}
	if err != nil {
		return nil, &InvalidError{c.cfg.Path, err}
	}

	if c.cfg.Path != "" {
		sum := sha256.Sum256(text)
		set.Digest = hex.EncodeToString(sum[:12])
	}
	// This is not fatal: the file may appear later, or only workers may have the secret.
	for _, err := range file.CheckSecrets(c.cfg.Getenv) {
		c.cfg.Logger.Warn("secret is unavailable, so runs of its task fail in this process", keyError, err)
	}
	if c.cfg.Slots != nil {
		set.Slots = c.cfg.Slots(file.Slots())
	}
	c.text, c.set = text, set
	c.saveFallback()
	c.file.Store(file)
	for _, f := range c.observers {
		f(file)
	}
	return set, nil
}

// Handlers validates the commands of file, without regard to this machine, and returns
// them as options and as a set.
func Handlers(file *commandfile.File, getenv func(string) string) ([]scheduler.Option, *node.HandlerSet, error) {
	opts, err := file.Options(getenv)
	if err != nil {
		return nil, nil, err
	}
	summaries := file.Describe(getenv)
	for i, c := range file.Commands {
		task := string(c.Task)
		opts[i] = root.CommandInfo(opts[i], task, func(info *store.CommandInfo) { info.Description = fmt.Sprintf("%.1000s", summaries[task].Description) })
	}

	set, err := root.HandlerSet(opts)
	if err != nil {
		return nil, nil, errors.New(Reword(err))
	}
	set.Prune, set.Definitions = file.Prune, file.Definitions()
	return opts, set, nil
}

// checkUsersNamed rejects a command that would run as root by omission. Unlike a missing
// account, only an edit can correct that.
func checkUsersNamed(file *commandfile.File) error {
	var errs []error
	for _, e := range file.CheckHost(false) {
		if errors.Is(e.Err, bridge.ErrUserRequired) {
			errs = append(errs, fmt.Errorf(`line %d: task %q: %w; add the field "user"`, e.Line, e.Task, bridge.ErrUserRequired))
		}
	}
	return errors.Join(errs...)
}

// report publishes the current problems, and logs the commands that became unavailable.
func (c *Commands) report() {
	var problems []health.Problem
	for _, e := range c.File().CheckHost(true) {
		p := health.CommandUnavailable.New(e.Task, e.Task, Reword(e.Err))
		if !slices.ContainsFunc(c.unavailable, func(old health.Problem) bool { return old.Reason == p.Reason }) {
			c.cfg.Logger.Error("command is unavailable, so its runs fail in this process", keyReason, p.Reason)
		}
		problems = append(problems, p)
	}
	c.unavailable = problems

	problems = health.Summarize(slices.Clone(problems), health.MoreUnavailableCommands)
	if c.rejected != nil {
		problems = slices.Insert(problems, 0, health.CommandsRejected.New("", c.rejected.Error()))
	}
	c.feed.Report(problems)
}

// Reword returns the text of a library error without the parts that only help Go callers.
func Reword(err error) string {
	invalid := scheduler.ErrInvalid.Error()
	return strings.NewReplacer("scheduler: ", "", invalid+": ", "", ": "+invalid, "").Replace(err.Error())
}

// An InvalidError reports a mistake in a commands file.
type InvalidError struct {
	Path string
	Err  error
}

func (e *InvalidError) Error() string { return e.Path + ": " + e.Err.Error() }
