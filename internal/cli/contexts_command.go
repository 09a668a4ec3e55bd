package cli

import (
	"cmp"
	"context"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler/internal/cli/cmdline"
	"github.com/escapement-go/scheduler/internal/cli/exit"
)

func (a *app) contextCommand() *cobra.Command {
	return parentCommand("context", "Save connection settings under a name",
		cmdline.NewCommand("list", "List the contexts", a.listContexts),
		a.setContextCommand(),
		a.editContexts("use CONTEXT", "Make a context the default", func(f *contextFile, name string) error {
			if a.Getenv("ESCAPEMENT_URL") != "" || a.Getenv("ESCAPEMENT_CONTEXT") != "" {
				a.notef("Warning: ESCAPEMENT_URL or ESCAPEMENT_CONTEXT is set, and takes precedence.")
			}
			f.Current = name
			_, err := f.find(name)
			return err
		}),
		a.editContexts("delete CONTEXT", "Delete a context", func(f *contextFile, name string) error {
			_, err := f.find(name)
			if delete(f.Contexts, name); f.Current == name {
				f.Current = ""
			}
			return err
		}),
	)
}

// editContexts returns a command that saves the configuration file if edit succeeds.
func (a *app) editContexts(use, short string, edit func(f *contextFile, name string) error) *cobra.Command {
	return cmdline.NewCommand(use, short, func(_ context.Context, args []string) error {
		f, err := loadContexts(a.Getenv)
		if err != nil {
			return err
		}
		if err := edit(f, args[0]); err != nil {
			return err
		}
		return f.save()
	})
}

func (a *app) listContexts(context.Context, []string) error {
	f, err := loadContexts(a.Getenv)
	if err != nil {
		return err
	}
	if _, ok := f.Contexts[f.Current]; !ok && f.Current != "" {
		a.notef("Warning: the current context, %q, does not exist. Select one with `escapement context use`.", f.Current)
	}
	type row struct {
		Name    string `json:"name"`
		Current bool   `json:"current,omitempty"`
		namedContext
	}
	rows := []row{}
	for _, name := range f.names() {
		c := f.Contexts[name]
		if u := parseConsoleURL(c.URL); u != nil {
			c.URL = u.Redacted()
		}
		rows = append(rows, row{name, name == f.Current, c})
	}
	return a.print(map[string]any{"contexts": rows}, table("contexts", "name", "current", "url"))
}

func (a *app) setContextCommand() *cobra.Command {
	var in namedContext
	cmd := a.editContexts("set CONTEXT", "Create a context, or update the given settings", func(f *contextFile, name string) (err error) {
		for _, path := range []*string{&in.TokenFile, &in.PasswordFile, &in.CAFile} {
			if *path == "" {
				continue
			}
			if *path, err = filepath.Abs(*path); err != nil {
				return err
			}
		}

		c := f.Contexts[name]
		c.URL, c.User, c.CAFile = cmp.Or(in.URL, c.URL), cmp.Or(in.User, c.User), cmp.Or(in.CAFile, c.CAFile)
		if in.TokenFile != "" || in.PasswordFile != "" {
			c.TokenFile, c.PasswordFile = in.TokenFile, in.PasswordFile
		}
		switch u := parseConsoleURL(c.URL); {
		case u == nil:
			return exit.Errorf(exit.Usage, "set --url to the console's URL, such as https://example.com/admin/jobs")
		case u.User != nil:
			return exit.Errorf(exit.Usage, "--url must not contain credentials; use --user and --password-file")
		case in.TokenFile != "" && in.PasswordFile != "":
			return exit.Errorf(exit.Usage, "set only one of --token-file and --password-file")
		}
		f.Contexts[name] = c
		return nil
	})
	cmd.Example = "  escapement context set prod --url https://example.com/admin/jobs --token-file ~/.secrets/prod"

	flags := cmd.Flags()
	flags.StringVar(&in.URL, "url", "", "URL of the console")
	flags.StringVar(&in.TokenFile, "token-file", "", "file that contains the token")
	flags.StringVar(&in.User, "user", "", "user name for basic authentication")
	flags.StringVar(&in.PasswordFile, "password-file", "", "file that contains the password")
	flags.StringVar(&in.CAFile, "ca-file", "", "PEM file of trusted certificate authorities")
	return cmd
}
