package importer

import (
	"regexp"
	"strings"

	"github.com/escapement-go/scheduler/internal/commandfile"
)

// A secretRef identifies one value of a Kubernetes secret.
type secretRef struct {
	objectRef
	key string
}

func (c cronJobConverter) convertEnv(container *containerSpec) {
	p := &c.job.program
	if len(container.EnvFrom) > 0 {
		c.pausef("envFrom is not supported; add its variables to the command's env or secrets")
	}
	for _, v := range container.Env {
		secret, isSecret := v.ValueFrom["secretKeyRef"]
		if !isSecret && len(v.ValueFrom) > 0 {
			c.pausef("the value of %s is not in the manifest; add it to the command's env", v.Name)
			continue
		}

		value := c.expandVariables(v.Value)
		for _, earlier := range []map[string]string{p.env, p.secrets, p.optionalSecrets} {
			delete(earlier, v.Name) // the last definition wins
		}
		switch {
		case !isSecret:
			p.env[v.Name] = value
			if commandfile.IsSecret(v.Name, v.Value) { // the expanded value may be huge
				c.reportf(c.job.Source, Note, "the value of %s is in the generated files; if it is a secret, move it to the command's secrets", v.Name)
			}
		case secret.Optional:
			p.optionalSecrets[v.Name] = c.secretVariable(secret, "optionally set")
		default:
			p.secrets[v.Name] = c.secretVariable(secret, "set")
		}
	}
}

var (
	notVariableChar = regexp.MustCompile(`\W`)

	// reservedVariable matches names that a shell cannot set, or that the worker itself reads.
	reservedVariable = regexp.MustCompile(`^(\d|ESCAPEMENT_|AWS_)`)
)

// secretVariable returns the worker's environment variable for a secret, and adds a
// note about it. No two secrets of an import share a variable.
func (c cronJobConverter) secretVariable(secret keySelector, verb string) string {
	ref := secretRef{objectRef{c.namespace, secret.Name}, secret.Key}
	variable, known := c.secrets[ref]
	if !known {
		variable = ref.name + "_" + ref.key
		if ref.namespace != defaultNamespace {
			variable = ref.namespace + "_" + variable
		}
		if variable = strings.ToUpper(notVariableChar.ReplaceAllString(variable, "_")); reservedVariable.MatchString(variable) {
			variable = "SECRET_" + variable
		}
		if variable = c.secretVars.allocate(variable, "_"); c.secrets == nil {
			c.secrets = make(map[secretRef]string)
		}
		c.secrets[ref] = variable
	}
	c.reportf(c.job.Source, Note, "%s %s on the worker to key %q of secret %q in namespace %q", verb, variable, ref.key, ref.name, ref.namespace)
	return variable
}

var variableReference = regexp.MustCompile(`\$\$|\$\([^)]*\)`)

// expandVariables replaces $(NAME) and $$ as Kubernetes does. Unknown names are unchanged.
func (c cronJobConverter) expandVariables(text string) string {
	p := &c.job.program
	c.reserve(len(text))
	return variableReference.ReplaceAllStringFunc(text, func(ref string) string {
		if ref == "$$" {
			return "$"
		}
		name := ref[2 : len(ref)-1]
		if value, ok := p.env[name]; ok && c.reserve(len(value)) { // otherwise the import fails
			return value
		}
		if p.secrets[name] != "" || p.optionalSecrets[name] != "" {
			c.pausef("%s refers to a secret and cannot be expanded; read the variable in a shell instead", ref)
		}
		return ref
	})
}
