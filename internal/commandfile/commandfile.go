// Package commandfile reads and writes commands files, which declare the shell,
// container and HTTP tasks of "escapement serve".
package commandfile

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/textparse"
)

// A File is the content of a commands file.
type File struct {
	Edition   Edition              `yaml:"edition,omitempty"` // first, so that commands can be appended to a written file
	Variables map[Text]VariableSet `yaml:"variables,omitempty"`
	Prune     bool                 `yaml:"prune,omitempty"` // remove the queues and tenants that leave the file
	Queues    Limits               `yaml:"queues,omitempty"`
	Tenants   Limits               `yaml:"tenants,omitempty"`
	Commands  []Command            `yaml:"commands"`
}

// A Command declares one task. It sends a request if HTTP is set, and otherwise runs a
// program, in a container if Container is set. [docs/reference/commands-file.md] describes
// the fields.
//
// [docs/reference/commands-file.md]: https://github.com/escapement-go/scheduler/blob/main/docs/reference/commands-file.md
type Command struct {
	Task        Text       `yaml:"task"`
	Description Text       `yaml:"description,omitempty"`
	MailTo      Recipients `yaml:"mail_to,omitempty"`

	// Defaults holds the defaults for the task's runs, by the names of run options.
	Defaults map[string]OptionValue `yaml:",inline"`

	MaxRunning Count `yaml:"max_running,omitempty"` // see [Limiter]
	AtBoot     bool  `yaml:"at_boot,omitempty"`     // see [File.Boot]

	Params  map[Text]Text   `yaml:"params,omitempty"` // regular expressions, or "word"
	Secrets map[Text]Secret `yaml:"secrets,omitempty"`

	Program   `yaml:",inline"`
	Container *Container `yaml:"container,omitempty"`
	HTTP      *Request   `yaml:"http,omitempty"`

	line       int
	hasTimeout bool                 // among its Defaults
	options    runspec.OptionValues // Defaults, parsed
}

// A Program holds the fields of a [Command] that describe a process.
type Program struct {
	Shell       Text          `yaml:"shell,omitempty"`
	Path        Text          `yaml:"path,omitempty"`
	Args        []Text        `yaml:"args,omitempty"`
	LiteralArgs bool          `yaml:"literal_args,omitempty"`
	Dir         Text          `yaml:"dir,omitempty"`
	User        Text          `yaml:"user,omitempty"`
	Login       bool          `yaml:"login,omitempty"`
	Stdin       bool          `yaml:"stdin,omitempty"`
	Variables   []Text        `yaml:"variables,omitempty,flow"` // keys of [File].Variables
	Env         map[Text]Text `yaml:"env,omitempty"`
	Grace       Text          `yaml:"grace,omitempty"`
	Memory      Count         `yaml:"memory_bytes,omitempty"`
	CPU         float64       `yaml:"cpu,omitempty"`
	Processes   Count         `yaml:"processes,omitempty"`
}

// A Container is the container that a [Command] runs in.
type Container struct {
	Image   Text   `yaml:"image"`
	Socket  Text   `yaml:"socket,omitempty"`
	Network Text   `yaml:"network,omitempty"`
	Volumes []Text `yaml:"volumes,omitempty"`
	Init    bool   `yaml:"init,omitempty"`
}

// A Request is the HTTP request that a [Command] sends.
type Request struct {
	Method Text          `yaml:"method,omitempty"`
	URL    Text          `yaml:"url"`
	Header map[Text]Text `yaml:"header,omitempty"`
	Body   Text          `yaml:"body,omitempty"`
	Allow  []Text        `yaml:"allow,omitempty"` // networks
}

// A Secret holds a value, or names the environment variable or the file that does.
type Secret struct {
	Env      Text `yaml:"env,omitempty"`
	File     Text `yaml:"file,omitempty"`
	Value    Text `yaml:"value,omitempty"`
	Optional bool `yaml:"optional,omitempty"`
}

// Text is a string that is written in double quotes unless it is a plain word or path.
// The encoder's own choice for several lines cannot always be read back.
type Text string

var plainText = regexp.MustCompile(`^[\w/.-]*$`)

// MarshalYAML implements [yaml.Marshaler].
func (t Text) MarshalYAML() (any, error) {
	if plainText.MatchString(string(t)) {
		return string(t), nil
	}
	return &yaml.Node{Kind: yaml.ScalarNode, Style: yaml.DoubleQuotedStyle, Tag: "!!str", Value: string(t)}, nil
}

// A Count is a positive decimal integer, or 0 if its field is absent. The decoder's own
// integers would accept 1.5 as 1, and 010 as 8.
type Count int64

// UnmarshalYAML implements [yaml.Unmarshaler].
func (c *Count) UnmarshalYAML(n *yaml.Node) error {
	value, err := strconv.ParseInt(n.Value, 10, 64)
	if err != nil || value < 1 {
		return fmt.Errorf("line %d: want a whole number of at least 1, got %.64q", n.Line, n.Value)
	}
	*c = Count(value)
	return nil
}

// Marshal returns f in YAML.
func (f *File) Marshal() ([]byte, error) {
	var out bytes.Buffer
	enc := yaml.NewEncoder(&out)
	enc.SetIndent(2)
	err := errors.Join(enc.Encode(f), enc.Close())
	return out.Bytes(), err
}

var (
	unknownField = regexp.MustCompile(`field (.*) not found in type .*`)
	wrongType    = regexp.MustCompile(`(?s)^(line \d+): cannot unmarshal !!(.*) into (\S+)$`)
)

// rewordTypeError replaces the Go types in one of the decoder's messages.
func rewordTypeError(reason string) string {
	m := wrongType.FindStringSubmatch(reason)
	if m == nil {
		return unknownField.ReplaceAllString(reason, `unknown field "$1"`)
	}

	want := "fields such as name: value"
	switch goType := m[3]; {
	case strings.HasPrefix(goType, "[]"):
		want = "a list"
	case goType == "bool":
		want = "true or false"
	case goType == "float64":
		want = "a number"
	case goType == "commandfile.Text":
		want = "text, in quotes if it starts with [ or {"
	}
	return fmt.Sprintf("%s: unexpected %s; want %s", m[1], m[2], want)
}

// Parse reads a commands file from UTF-8 text in YAML or JSON. It rejects unknown fields.
// Errors name the line. The Env and Secrets of each command in the result include its
// shared variables.
func Parse(text []byte) (*File, error) {
	if err := textparse.CheckCodeFence(text); err != nil {
		return nil, err
	}
	text, err := toYAML(text)
	if err != nil {
		return nil, err
	}
	doc, err := parseDocument(text)
	if err != nil {
		return nil, err
	}

	// Only a Decoder can reject unknown fields, so the text is parsed again.
	var f File
	dec := yaml.NewDecoder(bytes.NewReader(text))
	dec.KnownFields(true)
	if err := dec.Decode(&f); err != nil {
		if e, ok := errors.AsType[*yaml.TypeError](err); ok {
			return nil, errors.New(textparse.AddYAMLHints(text, rewordTypeError(e.Errors[0])))
		}
		return nil, err
	}

	var entries struct {
		Commands        []yaml.Node
		Queues, Tenants yaml.Node
	}
	if err := doc.Decode(&entries); err != nil {
		return nil, err
	}
	hasList := entries.Commands != nil || !entries.Queues.IsZero() || !entries.Tenants.IsZero()
	if f.Prune && !hasList {
		return nil, errors.New(`the file sets prune but lists nothing, and may be cut off; to remove everything, write "commands: []"`)
	}
	for i := range min(len(f.Commands), len(entries.Commands)) {
		f.Commands[i].line = entries.Commands[i].Line
		if err := f.Commands[i].parseDefaults(); err != nil {
			return nil, errors.New(textparse.AddYAMLHints(text, err.Error()))
		}
	}
	if err := f.expandVariables(); err != nil {
		return nil, err
	}
	return &f, nil
}
