package importer

import (
	"errors"
	"regexp"
	"slices"

	"go.yaml.in/yaml/v3"
)

// Patterns that recognize a template which has not been rendered.
var (
	helmValue     = regexp.MustCompile(`\{\{[^}]*(\.Values|\.Release|\.Chart|include )`)
	helmLine      = regexp.MustCompile(`(?m)^[ -]*(\w+: *"?)?\{\{.*(\.Values|\.Release|include )`)
	templateTag   = regexp.MustCompile(`<%[=\s-].*?%>|\{%[\s-].*?%\}`) // ERB and Jinja
	placeholder   = regexp.MustCompile(`\{\{.*?\}\}`)
	formatsOutput = regexp.MustCompile(`--format|template|\binspect\b`) // docker and kubectl take Go templates
)

var (
	errHelmTemplate = errors.New(`this is a Helm template; import the output of "helm template" instead`)
	errTemplate     = errors.New("this is a template; render it first")
)

// findPlaceholder returns the first text in values that a template engine should
// have replaced, or "".
func findPlaceholder(values ...string) string {
	for _, value := range values {
		if tag := templateTag.FindString(value); tag != "" {
			return tag
		}
	}
	if slices.ContainsFunc(values, formatsOutput.MatchString) {
		return ""
	}
	for _, value := range values {
		if found := placeholder.FindString(value); found != "" {
			return found
		}
	}
	return ""
}

// checkRendered returns an error if a Kubernetes object has a Helm value, or an unquoted
// placeholder, which YAML reads as a mapping whose key is a mapping. It ignores
// annotations, which often hold templates for other tools.
func checkRendered(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode && helmValue.MatchString(n.Value) {
		return errHelmTemplate
	}
	for i, child := range n.Content {
		if n.Kind == yaml.MappingNode && i%2 == 0 && child.Kind == yaml.MappingNode {
			return errTemplate
		}
		if n.Kind == yaml.MappingNode && i%2 == 1 && n.Content[i-1].Value == "annotations" {
			continue
		}
		if err := checkRendered(child); err != nil {
			return err
		}
	}
	return nil
}
