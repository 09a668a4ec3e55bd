package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler/internal/cli/cmdline"
	"github.com/escapement-go/scheduler/internal/cli/exit"
	"github.com/escapement-go/scheduler/recovery"
)

const (
	locationHelp = `a backup file, a WithBackups directory, or
s3://BUCKET/PREFIX?endpoint=URL, with credentials in AWS_ACCESS_KEY_ID and
AWS_SECRET_ACCESS_KEY.`
	sourceHelp = "SOURCE is a stopped node's data directory, " + locationHelp
)

// recoveryCommands holds the flags of the commands that wrap package recovery.
type recoveryCommands struct {
	*app
	options  recovery.Options
	keyFiles []string
}

type recoveryCommandFunc func(ctx context.Context, source string, o recovery.Options) (*recovery.Report, error)

func (c *recoveryCommands) commands() []*cobra.Command {
	inspect := c.reportCommand("inspect", "Summarize a data directory or backup", recovery.Inspect)
	verify := c.reportCommand("verify", "Read a whole data directory or backup, and fail if it is corrupt", recovery.Verify)

	restore := cmdline.NewCommand("restore LOCATION NEW_DIR", "Create a data directory from a backup", c.restore)
	restore.Long = restore.Short + ".\n\nLOCATION is " + locationHelp

	rebuild := cmdline.NewCommand("recover DATA_DIR NEW_DIR", "Create a new cluster from a surviving or corrupt data directory", c.recover)
	rebuild.Long = rebuild.Short + ".\n\nRun \"escapement inspect DATA_DIR\" first to see what may be lost."

	for _, cmd := range []*cobra.Command{restore, rebuild} {
		cmd.Flags().StringVar(&c.options.NodeID, "node", "", "`ID` of the node that will use the directory")
		cmd.Flags().BoolVar(&c.options.Force, "force", false, "proceed although the cluster is running or newer data exists")
	}
	restore.Flags().BoolVar(&c.options.Copy, "copy", false, "create a paused copy that never writes to the source's backups")
	for _, cmd := range []*cobra.Command{inspect, rebuild} {
		cmd.Flags().StringVar(&c.options.Backups, "backups", "", "`location` of backups, used if they are newer or state.db is corrupt")
	}
	for _, cmd := range []*cobra.Command{inspect, verify, restore} {
		timeFlag(cmd, &c.options.At, "at", "use the backups as of this `time` (default latest)")
	}
	for _, cmd := range []*cobra.Command{inspect, verify, restore, rebuild} {
		cmd.Flags().StringVar(&c.options.History, "history", "", "`ID` of the backup history to use, if \"backups list\" shows several")
		keyFileFlag(cmd, &c.keyFiles)
	}

	list := cmdline.NewCommand("list LOCATION", "List the restorable time ranges and their snapshots", c.listBackups)
	list.Long = list.Short + ".\n\nLOCATION is " + locationHelp
	release := cmdline.NewCommand("release LOCATION HISTORY", "Let a held backup history expire", c.releaseHold)
	remove := cmdline.NewCommand("delete LOCATION HISTORY", "Permanently delete a backup history", c.deleteHistory)
	remove.Flags().BoolVar(&c.options.Force, "force", false, "delete it even if it is in use or no other history is current")

	return []*cobra.Command{inspect, verify, parentCommand("backups", "List and delete backups", list, release, remove), restore, rebuild}
}

func (c *recoveryCommands) reportCommand(name, short string, f recoveryCommandFunc) *cobra.Command {
	cmd := cmdline.NewCommand(name+" SOURCE", short, func(ctx context.Context, args []string) error {
		return c.report(func(o recovery.Options) (*recovery.Report, error) { return f(ctx, args[0], o) })
	})
	cmd.Long = short + ".\n\n" + sourceHelp
	cmd.Flags().StringVar(&c.options.TempDir, "temp-dir", "", "`directory` for a temporary copy of the data (default $TMPDIR)")
	return cmd
}

func (c *recoveryCommands) restore(ctx context.Context, args []string) error {
	return c.report(func(o recovery.Options) (*recovery.Report, error) { return recovery.Restore(ctx, args[1], args[0], o) })
}

func (c *recoveryCommands) recover(ctx context.Context, args []string) error {
	if err := c.confirm(ctx, "Recovery starts a new cluster, without the writes that only other nodes have. Are all nodes stopped?"); err != nil {
		return err
	}
	return c.report(func(o recovery.Options) (*recovery.Report, error) { return recovery.Recover(ctx, args[1], args[0], o) })
}

// report shows the progress of an operation and prints its report, even if it fails.
func (c *recoveryCommands) report(operation func(recovery.Options) (*recovery.Report, error)) error {
	var err error
	if c.options.Keys, err = c.backupKeys(c.keyFiles); err != nil {
		return err
	}

	var latest atomic.Pointer[recovery.Progress]
	latest.Store(&recovery.Progress{Step: "starting"})
	c.options.Progress = func(p recovery.Progress) { latest.Store(&p) }

	stop := c.showProgress(func() string {
		p := latest.Load()
		if p.Total == 0 {
			return p.Step
		}
		return fmt.Sprintf("%s: %d%%", p.Step, 100*p.Done/p.Total)
	})
	report, err := operation(c.options)
	stop()
	if report == nil {
		return err
	}
	return errors.Join(err, c.print(report, details()))
}

func (c *recoveryCommands) listBackups(ctx context.Context, args []string) error {
	histories, err := recovery.ListBackups(ctx, args[0], c.options)
	if err != nil {
		return err
	}
	snapshots := func(doc json.RawMessage) (rows [][]string) {
		for i, history := range jsonElements(jsonField(doc, "histories")) {
			if section := table("snapshots", "snapshot=name", "time", "index", "bytes", "missing=missing_parts")(history); len(section) > 0 {
				rows = appendSection(rows, append([][]string{{"Snapshots of history " + cmp.Or(histories[i].ID, args[0]) + ":"}}, section...))
			}
		}
		return rows
	}
	summary := table("histories", "history=id", "from", "to", "index", "nodes", "unfinished=unfinished_runs", "heartbeat", "held", "current")
	err = c.checkComplete(histories)
	if len(histories) == 0 {
		err = exit.Errorf(exit.NotFound, "%s has no backups; check the path or prefix", args[0])
		if !c.json {
			return err
		}
	}
	return errors.Join(err, c.print(map[string]any{"histories": histories}, summary, snapshots))
}

// checkComplete names the histories whose backups all lack parts. Like an empty location, one
// without any complete backup is an error.
func (c *recoveryCommands) checkComplete(histories []recovery.History) error {
	const lacksParts = "every backup of history %s lacks parts; an incremental backup needs its .parts directory, and objects in an archive storage class must be thawed"
	var incomplete []string
	anyComplete := false
	for _, h := range histories {
		if slices.ContainsFunc(h.Snapshots, func(s recovery.Snapshot) bool { return s.MissingParts == 0 }) {
			anyComplete = true
		} else if len(h.Snapshots) > 0 {
			incomplete = append(incomplete, h.ID)
		}
	}
	if len(incomplete) > 0 && !anyComplete {
		return exit.Errorf(exit.Corrupt, lacksParts, strings.Join(incomplete, ", "))
	}
	for _, id := range incomplete {
		c.notef("Warning: "+lacksParts+".", id)
	}
	return nil
}

func (c *recoveryCommands) releaseHold(ctx context.Context, args []string) error {
	if err := c.confirm(ctx, fmt.Sprintf("Backup history %s has changes that the cluster lacks. Let it expire?", args[1])); err != nil {
		return err
	}
	if err := recovery.ReleaseHold(ctx, args[0], args[1], c.options); err != nil {
		return err
	}
	return c.print(map[string]any{"released": args[1]}, details())
}

func (c *recoveryCommands) deleteHistory(ctx context.Context, args []string) error {
	if err := c.confirm(ctx, fmt.Sprintf("Permanently delete backup history %s?", args[1])); err != nil {
		return err
	}
	stop := c.showProgress(func() string { return "Deleting the backups" })
	err := recovery.DeleteHistory(ctx, args[0], args[1], c.options)
	stop()
	if err != nil {
		return err
	}
	return c.print(map[string]any{"deleted": args[1]}, details())
}
