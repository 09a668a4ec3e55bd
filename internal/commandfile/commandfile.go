// Package commandfile reads and writes commands files, which declare the shell,
// container and HTTP tasks of "escapement serve".
package commandfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/escapement-go/scheduler/internal/schedule/yamllimit"
	"github.com/escapement-go/scheduler/internal/textparse"
)

// Limits of a file, besides those of [yamllimit.Checker].
const (
	maxEntries = 2_000_000 // list items and fields
	maxFields  = 1_000     // of one mapping
)

// A File is the content of a commands file.
type File struct {
	Commands []Command `yaml:"commands"`
}

// A Command declares one task. It sends a request if HTTP is set, and otherwise runs a
// program, in a container if Container is set. docs/reference/commands-file.md describes
// the fields.
type Command struct {
	Task Text `yaml:"task"`

	// Defaults for the task's runs.
	Queue      Text   `yaml:"queue,omitempty"`
	Timeout    Text   `yaml:"timeout,omitempty"`
	Attempts   uint32 `yaml:"attempts,omitempty"`
	AtMostOnce bool   `yaml:"at_most_once,omitempty"`

	Params  map[Text]Text   `yaml:"params,omitempty"` // regular expressions, or "word"
	Secrets map[Text]Secret `yaml:"secrets,omitempty"`

	Program   `yaml:",inline"`
	Container *Container `yaml:"container,omitempty"`
	HTTP      *Request   `yaml:"http,omitempty"`

	line int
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
	Env         map[Text]Text `yaml:"env,omitempty"`
	Grace       Text          `yaml:"grace,omitempty"`
	Memory      int64         `yaml:"memory_bytes,omitempty"`
	CPU         float64       `yaml:"cpu,omitempty"`
	Processes   int           `yaml:"processes,omitempty"`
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

// A Secret names the environment variable or the file that holds a value.
type Secret struct {
	Env      Text `yaml:"env,omitempty"`
	File     Text `yaml:"file,omitempty"`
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
	wrongType    = regexp.MustCompile(`cannot unmarshal !!(.*) into .*`)
)

// Parse reads a commands file from UTF-8 text in YAML or JSON. It rejects unknown fields.
// Errors name the line.
func Parse(text []byte) (*File, error) {
	if err := textparse.CheckCodeFence(text); err != nil {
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
			reason := wrongType.ReplaceAllString(unknownField.ReplaceAllString(e.Errors[0], `unknown field "$1"`), "unexpected $1")
			return nil, errors.New(textparse.AddYAMLHints(text, reason))
		}
		return nil, err
	}

	var entries struct{ Commands []yaml.Node }
	if err := doc.Decode(&entries); err != nil {
		return nil, err
	}
	for i := range min(len(f.Commands), len(entries.Commands)) {
		f.Commands[i].line = entries.Commands[i].Line
	}
	return &f, nil
}

func parseDocument(text []byte) (*yaml.Node, error) {
	if yamllimit.CountEntries(text, false) > maxEntries {
		return nil, fmt.Errorf("more than %d list items and fields", maxEntries)
	}
	var doc, extra yaml.Node
	dec := yaml.NewDecoder(bytes.NewReader(text))
	switch err := dec.Decode(&doc); {
	case errors.Is(err, io.EOF):
		return nil, errors.New("the file is empty")
	case err != nil:
		return nil, errors.New(textparse.AddYAMLHints(text, strings.TrimPrefix(err.Error(), "yaml: ")))
	}
	if err := dec.Decode(&extra); !errors.Is(err, io.EOF) {
		return nil, errors.New("only one YAML document is allowed")
	}

	limits := yamllimit.Checker{MaxFields: maxFields}
	if at, err := limits.Check(&doc); err != nil {
		return nil, fmt.Errorf("line %d: %w", at.Line, err)
	}
	return &doc, checkValues(&doc)
}

// checkValues rejects the values that the decoder would silently drop or change: a null,
// such as the argument ~, and a custom tag, such as the ! that starts a shell command.
func checkValues(n *yaml.Node) error {
	switch {
	case n.Tag == "!!null":
		return fmt.Errorf("line %d: missing value; put text such as ~ or null in quotes", n.Line)
	case n.Style&yaml.TaggedStyle != 0 && !strings.HasPrefix(n.Tag, "!!"):
		return fmt.Errorf("line %d: the YAML tag %.64q is not supported; put the value in quotes", n.Line, n.Tag)
	}
	for _, child := range n.Content {
		if err := checkValues(child); err != nil {
			return err
		}
	}
	return nil
}
