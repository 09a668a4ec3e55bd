package importer

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/escapement-go/scheduler/internal/schedule/yamllimit"
	"github.com/escapement-go/scheduler/internal/textparse"
)

// unknownFields collects the fields that a manifest type does not name, so that they
// can be reported.
type unknownFields map[string]any

// A cronJob is a Kubernetes CronJob, in batch/v1 or batch/v1beta1.
type cronJob struct {
	Metadata struct{ Name, Namespace string }
	Spec     struct {
		Schedule          string
		Suspend           bool
		TimeZone          string                 `yaml:"timeZone"`
		ConcurrencyPolicy string                 `yaml:"concurrencyPolicy"`
		StartingDeadline  uint32                 `yaml:"startingDeadlineSeconds"`
		JobTemplate       struct{ Spec jobSpec } `yaml:"jobTemplate"`
		Other             unknownFields          `yaml:",inline"`
	}
}

type jobSpec struct {
	Template                 struct{ Spec podSpec }
	Completions, Parallelism *int
	Suspend                  bool
	BackoffLimit             *uint32       `yaml:"backoffLimit"`
	ActiveDeadline           uint32        `yaml:"activeDeadlineSeconds"`
	Other                    unknownFields `yaml:",inline"`
}

type podSpec struct {
	Containers          []containerSpec
	Volumes             []volume
	InitContainers      []any           `yaml:"initContainers"`
	ServiceAccount      string          `yaml:"serviceAccountName"`
	ServiceAccountAlias string          `yaml:"serviceAccount"`
	HostPID             bool            `yaml:"hostPID"`
	HostNetwork         bool            `yaml:"hostNetwork"`
	ActiveDeadline      uint32          `yaml:"activeDeadlineSeconds"`
	GracePeriod         *uint32         `yaml:"terminationGracePeriodSeconds"`
	SecurityContext     securityContext `yaml:"securityContext"`
	Other               unknownFields   `yaml:",inline"`
}

type containerSpec struct {
	Name, Image   string
	Command, Args []string
	Env           []envVar
	Resources     struct {
		Limits struct {
			CPU, Memory string
			Other       unknownFields `yaml:",inline"`
		}
		Other unknownFields `yaml:",inline"`
	}
	PullPolicy      string          `yaml:"imagePullPolicy"`
	WorkingDir      string          `yaml:"workingDir"`
	EnvFrom         []any           `yaml:"envFrom"`
	VolumeMounts    []volumeMount   `yaml:"volumeMounts"`
	SecurityContext securityContext `yaml:"securityContext"`
	Other           unknownFields   `yaml:",inline"`
}

type envVar struct {
	Name, Value string
	ValueFrom   map[string]keySelector `yaml:"valueFrom"` // by kind of source, such as secretKeyRef
}

type keySelector struct {
	Name, Key string
	Optional  bool
}

type volume struct {
	Name     string
	HostPath struct{ Path string } `yaml:"hostPath"`
	EmptyDir *struct{}             `yaml:"emptyDir"`
}

type volumeMount struct {
	Name      string
	MountPath string        `yaml:"mountPath"`
	SubPath   string        `yaml:"subPath"`
	ReadOnly  bool          `yaml:"readOnly"`
	Other     unknownFields `yaml:",inline"`
}

type securityContext struct {
	Privileged   bool
	Capabilities struct{ Add, Drop []string }
	User         *uint32       `yaml:"runAsUser"`
	Group        *uint32       `yaml:"runAsGroup"`
	ReadOnlyRoot bool          `yaml:"readOnlyRootFilesystem"`
	Other        unknownFields `yaml:",inline"`
}

var goTypeName = regexp.MustCompile(`cannot unmarshal !!(.*) into .*`)

func (im *Importer) addManifests(ctx context.Context, name, text string) error {
	if helmLine.MatchString(text) {
		return fmt.Errorf("%s: %w", name, errHelmTemplate)
	}
	isJSON := json.Valid([]byte(text))
	if yamllimit.CountEntries([]byte(text), isJSON) > maxEntries {
		return fmt.Errorf("%s: more than %d list items and fields; import the file in several parts", name, maxEntries)
	}
	if isJSON {
		text = textparse.JSONAsYAML(text)
	}

	limits := yamllimit.Checker{MaxFields: maxFields}
	for dec := yaml.NewDecoder(strings.NewReader(text)); ; {
		var doc yaml.Node
		if err := dec.Decode(&doc); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return syntaxError(name, text, err)
		}
		if at, err := limits.Check(&doc); err != nil {
			return fmt.Errorf("%s:%d: %w", name, at.Line, err)
		}
		if err := im.addObjects(ctx, name, doc.Content); err != nil {
			return err
		}
	}

	// The file can be valid YAML with such a space, but then lacks the affected field.
	if hint := textparse.YAMLSpaceHint([]byte(text)); hint != "" {
		im.reportf(name, Note, "%s, which YAML reads as part of a key or value", hint)
	}
	return nil
}

func syntaxError(name, text string, err error) error {
	reason := textparse.AddYAMLHints([]byte(text), strings.TrimPrefix(err.Error(), "yaml: "))
	if found := cmp.Or(placeholder.FindString(text), templateTag.FindString(text)); found != "" {
		return fmt.Errorf("%s: %.80s suggests that %w (%s)", name, found, errTemplate, reason)
	}
	return fmt.Errorf("%s: invalid YAML or JSON: %s", name, reason)
}

// addObjects imports Kubernetes CronJobs, even from lists. Other objects get a note.
func (im *Importer) addObjects(ctx context.Context, name string, nodes []*yaml.Node) error {
	for _, node := range nodes {
		source := fmt.Sprintf("%s:%d", name, node.Line)
		items, err := im.addObject(source, node)
		if err != nil {
			im.reportf(source, Skipped, "%v", cmp.Or(checkRendered(node), err))
		}
		if err := cmp.Or(im.checkLimits(ctx, source), im.addObjects(ctx, name, items)); err != nil {
			return err
		}
	}
	return nil
}

// addObject imports one object, or returns its items if it is a list.
func (im *Importer) addObject(source string, node *yaml.Node) (items []*yaml.Node, _ error) {
	if node.Kind == yaml.SequenceNode {
		return node.Content, nil
	}
	var header struct {
		Kind     string
		Metadata struct{ Name string }
		Items    yaml.Node
	}
	switch err := decode(node, &header); {
	case err != nil, node.Tag == "!!null":
		return nil, err
	case strings.HasSuffix(header.Kind, "List"):
		return header.Items.Content, nil
	case strings.EqualFold(header.Kind, "CronJob"), header.Kind == "": // the items of a CronJobList have no kind
		return nil, im.addCronJob(source, node)
	case header.Kind == "Template":
		return nil, fmt.Errorf(`%q is an OpenShift template; import the output of "oc process" instead`, header.Metadata.Name)
	}
	im.reportf(source, Note, "%s %q is not a CronJob", header.Kind, header.Metadata.Name)
	return nil, nil
}

// decode is like node.Decode, but returns a one-line error without Go type names.
func decode(node *yaml.Node, out any) error {
	err := node.Decode(out)
	if e, ok := errors.AsType[*yaml.TypeError](err); ok {
		return errors.New(goTypeName.ReplaceAllString(e.Errors[0], "unexpected $1"))
	}
	return err
}
