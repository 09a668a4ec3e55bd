package cli

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/cli/cmdline"
	"github.com/escapement-go/scheduler/internal/cli/exit"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/textparse"
)

// A namedContext holds the connection settings for one cluster. It refers to secrets by
// file name, so that the configuration file has none.
type namedContext struct {
	URL          string `json:"url"`
	TokenFile    string `json:"token_file,omitempty"`
	User         string `json:"user,omitempty"`
	PasswordFile string `json:"password_file,omitempty"`
	CAFile       string `json:"ca_file,omitempty"`
}

// A contextFile is the tool's configuration file.
type contextFile struct {
	Current  string                  `json:"current,omitempty"`
	Contexts map[string]namedContext `json:"contexts"`

	path string // empty if there is no home directory
}

// loadContexts reads the configuration file, which need not exist.
func loadContexts(getenv func(string) string) (*contextFile, error) {
	f := &contextFile{path: getenv("ESCAPEMENT_CONFIG")}
	dir := cmp.Or(getenv("XDG_CONFIG_HOME"), getenv("APPDATA"))
	if home := getenv("HOME"); dir == "" && home != "" {
		dir = filepath.Join(home, ".config")
	}
	if f.path == "" && dir != "" {
		f.path = filepath.Join(dir, "escapement", "config.json")
	}

	data, err := os.ReadFile(f.path)
	if err == nil {
		err = f.decode(data)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, exit.Errorf(exit.Usage, "read %s: %w", f.path, err)
	}
	if f.Contexts == nil {
		f.Contexts = make(map[string]namedContext)
	}
	return f, nil
}

func (f *contextFile) decode(data []byte) error {
	data, err := textparse.UTF8(data)
	if err != nil || len(bytes.TrimSpace(data)) == 0 {
		return err
	}
	if err := textparse.CheckCodeFence(data); err != nil {
		return err
	}
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.DisallowUnknownFields() // saving would drop them
	if err := dec.Decode(f); err != nil {
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			line := 1 + bytes.Count(data[:max(syntax.Offset-1, 0)], []byte("\n"))
			return fmt.Errorf("line %d: %w; JSON allows no comments or trailing commas", line, err)
		}
		return err
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return errors.New("unexpected text after the JSON object")
	}
	return nil
}

// save replaces the file atomically. If it is a symbolic link, its target is replaced.
func (f *contextFile) save() error {
	if f.path == "" {
		return exit.Errorf(exit.Usage, "set HOME, or ESCAPEMENT_CONFIG to the path of a configuration file")
	}
	path := f.path
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	data, err := json.MarshalIndent(f, "", "  ")
	if err = cmp.Or(err, os.MkdirAll(filepath.Dir(path), 0o700)); err != nil {
		return err
	}

	temp := filepath.Join(filepath.Dir(path), ".config-"+rand.Text()) // other commands may be saving too
	return disk.ReplaceVia(path, temp, disk.Contents(append(data, '\n')))
}

func (f *contextFile) names() []string { return slices.Sorted(maps.Keys(f.Contexts)) }

func (f *contextFile) find(name string) (namedContext, error) {
	c, ok := f.Contexts[name]
	if !ok { // exit.NotFound could be mistaken for a missing run
		return c, exit.Errorf(exit.Usage, "no context is named %q; the contexts are: %s", name, cmp.Or(strings.Join(f.names(), ", "), "none"))
	}
	return c, nil
}

// selectContext returns the connection settings. Flags take precedence over variables,
// and those over the current context. The URL is empty if none of them is set.
func (c *apiClient) selectContext() (namedContext, error) {
	url, name := c.url, c.context
	if url == "" && name == "" {
		url, name = c.env.Getenv("ESCAPEMENT_URL"), c.env.Getenv("ESCAPEMENT_CONTEXT")
	}
	switch {
	case url != "" && name != "":
		return namedContext{}, exit.Errorf(exit.Usage, "both a URL and the context %q are set; choose one with --url or --context", name)
	case url != "":
		return namedContext{URL: url}, nil
	}

	f, err := loadContexts(c.env.Getenv)
	if err != nil || name == "" && f.Current == "" {
		return namedContext{}, err
	}
	return f.find(cmp.Or(name, f.Current))
}

type credentials struct{ token, user, password string }

// credentials returns the context's own secret, or else those in the environment.
func (c *namedContext) credentials(getenv func(string) string) (out credentials, err error) {
	out.user = cmp.Or(c.User, getenv("ESCAPEMENT_USER"), getenv("USER"), getenv("USERNAME"))
	switch {
	case c.TokenFile != "":
		out.token, err = readSecret(c.TokenFile)
	case c.PasswordFile != "":
		out.password, err = readSecret(c.PasswordFile)
	default:
		out.token, out.password = getenv("ESCAPEMENT_TOKEN"), getenv("ESCAPEMENT_PASSWORD")
	}
	out.token = strings.TrimSpace(out.token)
	return out, err
}

func readSecret(path string) (string, error) {
	data, err := cmdline.ReadText(path, strings.NewReader(""))
	if err != nil {
		return "", exit.Errorf(exit.Usage, "read the context's credentials: %w", err)
	}
	secret := strings.TrimRight(string(data), "\r\n")
	if secret == "" || strings.ContainsAny(secret, "\r\n") {
		return "", exit.Errorf(exit.Usage, "%s must contain exactly one line", path)
	}
	return secret, nil
}
