package importer

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Kubernetes defaults.
const (
	defaultBackoffLimit uint32 = 6
	defaultGraceSeconds uint32 = 30
)

var (
	overlapPolicies = map[string]string{"": "allow", "Allow": "allow", "Forbid": "skip", "Replace": "replace"}
	objectName      = regexp.MustCompile(`^[\w.-]{1,200}$`)
)

// bookkeepingFields lists the Kubernetes fields that are dropped without a warning,
// because they do not affect what a job does.
var bookkeepingFields = []string{
	"successfulJobsHistoryLimit", "failedJobsHistoryLimit", "ttlSecondsAfterFinished", "restartPolicy", "schedulerName",
	"terminationMessagePath", "terminationMessagePolicy",
}

type cronJobConverter struct {
	*Importer
	job *ImportedJob
}

func (im *Importer) addCronJob(source string, node *yaml.Node) error {
	var manifest cronJob
	if err := decode(node, &manifest); err != nil {
		return err
	}
	spec, run := &manifest.Spec, &manifest.Spec.JobTemplate.Spec
	pod := &run.Template.Spec

	name := manifest.Metadata.Name
	if namespace := manifest.Metadata.Namespace; namespace != "" && namespace != "default" {
		name = namespace + "." + name
	}
	switch {
	case manifest.Metadata.Name == "" || !objectName.MatchString(name):
		return fmt.Errorf("invalid metadata.name or metadata.namespace: %q", name)
	case len(pod.Containers) == 0 || pod.Containers[0].Image == "":
		return errors.New("spec.jobTemplate.spec.template.spec.containers has no image")
	case overlapPolicies[spec.ConcurrencyPolicy] == "":
		return fmt.Errorf("concurrencyPolicy must be Allow, Forbid or Replace, got %q", spec.ConcurrencyPolicy)
	}

	job := &ImportedJob{
		Cron: cronJobExpression(spec.Schedule), Zone: cmp.Or(spec.TimeZone, im.Zone), Source: source, Paused: spec.Suspend || run.Suspend,
		Overlap: overlapPolicies[spec.ConcurrencyPolicy], CatchUpAge: formatSeconds(spec.StartingDeadline),
		Attempts: min(int64(*cmp.Or(run.BackoffLimit, new(defaultBackoffLimit)))+1, math.MaxInt32), Backoff: "10s", MaxBackoff: "6m",
		Timeout: cmp.Or(formatSeconds(pod.ActiveDeadline), "none"), TotalTimeout: formatSeconds(run.ActiveDeadline),
	}
	if strings.Contains(job.Cron, "TZ=") || strings.HasPrefix(job.Cron, "@every") {
		job.Zone = ""
	}
	c := cronJobConverter{im, job}
	if *cmp.Or(run.Completions, new(1)) != 1 || *cmp.Or(run.Parallelism, new(1)) != 1 {
		c.pausef("completions and parallelism are not supported; each tick runs one container")
	}
	if err := c.convertPod(pod); err != nil {
		return err
	}
	c.reportDropped(&manifest)
	return im.addJob(job, name)
}

// cronJobExpression converts a Kubernetes cron expression by replacing "*/1" and
// "?" with "*". Kubernetes treats all three as unrestricted, which affects how the
// day-of-month and weekday fields combine.
func cronJobExpression(schedule string) string {
	fields := strings.Fields(schedule)
	for i, field := range fields {
		if field == "*/1" || field == "?" {
			fields[i] = "*"
		}
	}
	return strings.Join(fields, " ")
}

func formatSeconds(n uint32) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("%ds", n)
}

// pausef imports the job as paused, and adds the reason to the importer's Issues.
func (c cronJobConverter) pausef(format string, args ...any) {
	c.job.Paused = true
	c.reportf(c.job.Source, Paused, format, args...)
}

func (c cronJobConverter) convertPod(pod *podSpec) error {
	container, p := &pod.Containers[0], &c.job.program
	cpu, cpuErr := parseQuantity(container.Resources.Limits.CPU)
	memory, memoryErr := parseQuantity(container.Resources.Limits.Memory)
	if err := cmp.Or(cpuErr, memoryErr); err != nil {
		return err
	}
	*p = commandSpec{
		image: container.Image, network: "bridge", dir: container.WorkingDir, cpu: cpu, memory: int64(math.Ceil(memory)),
		graceSeconds: max(*cmp.Or(pod.GracePeriod, new(defaultGraceSeconds)), 1),
		env:          make(map[string]string), secrets: make(map[string]string),
	}
	if user := cmp.Or(container.SecurityContext.User, pod.SecurityContext.User); user != nil {
		p.user = fmt.Sprint(*user)
	}
	if group := cmp.Or(container.SecurityContext.Group, pod.SecurityContext.Group); group != nil {
		p.user += fmt.Sprintf(":%d", *group)
	}
	if pod.HostNetwork {
		p.network = "host"
	}

	c.convertEnv(container)
	for _, arg := range slices.Concat(container.Command, container.Args) {
		p.args = append(p.args, c.expandVariables(arg))
	}
	if len(container.Command) > 0 {
		p.path, p.args = p.args[0], p.args[1:]
	}
	for _, mount := range container.VolumeMounts {
		c.convertMount(mount, pod.Volumes)
	}
	c.reportUnsupported(pod)
	return nil
}

// reportUnsupported reports pod features that cannot be imported, such as sidecars
// and service accounts. For most such features, it also marks the job as paused.
func (c cronJobConverter) reportUnsupported(pod *podSpec) {
	container := &pod.Containers[0]
	if container.SecurityContext.Privileged || pod.HostPID {
		c.pausef("privileged and hostPID are not supported; run the program on the host with exec.WithCommand")
	}
	if len(pod.Containers)+len(pod.InitContainers) > 1 {
		c.pausef("only container %q was imported; add the other containers and initContainers as steps", container.Name)
	}
	if account := cmp.Or(pod.ServiceAccount, pod.ServiceAccountAlias, "default"); account != "default" {
		c.pausef("service account %q is unavailable; give the container its own credentials", account)
	}
	if !container.SecurityContext.ReadOnlyRoot {
		c.reportf(c.job.Source, Note, "the container can write only to /tmp and its volumes")
	}
}

var notVariableChar = regexp.MustCompile(`\W`)

func (c cronJobConverter) convertEnv(container *containerSpec) {
	p := &c.job.program
	if len(container.EnvFrom) > 0 {
		c.pausef("envFrom is not supported; add its variables to Program.Env or Program.Secrets")
	}
	for _, v := range container.Env {
		secret, isSecret := v.ValueFrom["secretKeyRef"]
		switch {
		case isSecret:
			delete(p.env, v.Name) // the last definition wins
			p.secrets[v.Name] = strings.ToUpper(notVariableChar.ReplaceAllString(secret.Name+"_"+secret.Key, "_"))
			c.reportf(c.job.Source, Note, "set %s on the worker to key %q of secret %q", p.secrets[v.Name], secret.Key, secret.Name)
		case len(v.ValueFrom) > 0:
			c.pausef("the value of %s is not in the manifest; add it to Program.Env", v.Name)
		default:
			p.env[v.Name] = c.expandVariables(v.Value)
			delete(p.secrets, v.Name)
			c.checkSecret(c.job.Source, v.Name)
		}
	}
}

var variableReference = regexp.MustCompile(`\$\$|\$\([^)]*\)`)

// expandVariables replaces $(NAME) and $$ as Kubernetes does. Unknown names are unchanged.
func (c cronJobConverter) expandVariables(text string) string {
	return variableReference.ReplaceAllStringFunc(text, func(ref string) string {
		if ref == "$$" {
			return "$"
		}
		name := ref[2 : len(ref)-1]
		if value, ok := c.job.program.env[name]; ok {
			return value
		}
		if c.job.program.secrets[name] != "" {
			c.pausef("%s refers to a secret and cannot be expanded; read the variable in a shell instead", ref)
		}
		return ref
	})
}

func (c cronJobConverter) convertMount(mount volumeMount, volumes []volume) {
	var source volume
	if i := slices.IndexFunc(volumes, func(v volume) bool { return v.Name == mount.Name }); i >= 0 {
		source = volumes[i]
	}
	switch {
	case source.EmptyDir != nil && path.Clean(mount.MountPath) == "/tmp": // every container has one
	case source.HostPath.Path != "" && len(mount.Other) == 0:
		bind := path.Join(source.HostPath.Path, mount.SubPath) + ":" + mount.MountPath
		if mount.ReadOnly {
			bind += ":ro"
		}
		c.job.program.volumes = append(c.job.program.volumes, bind)
	default:
		c.pausef("volume %q is not supported; mount %s with Container.Volumes", mount.Name, mount.MountPath)
	}
}

// reportDropped adds a note that lists the CronJob fields that the conversion ignored.
func (c cronJobConverter) reportDropped(manifest *cronJob) {
	run := &manifest.Spec.JobTemplate.Spec
	pod := &run.Template.Spec
	container := &pod.Containers[0]

	dropped := make(map[string]bool)
	for prefix, groups := range map[string][]unknownFields{
		"":                  {manifest.Spec.Other, run.Other, pod.Other, container.Other},
		"securityContext.":  {pod.SecurityContext.Other, container.SecurityContext.Other},
		"resources.":        {container.Resources.Other},
		"resources.limits.": {container.Resources.Limits.Other},
	} {
		for _, fields := range groups {
			for name := range fields {
				if !slices.Contains(bookkeepingFields, name) {
					dropped[prefix+name] = true
				}
			}
		}
	}
	if len(dropped) > 0 {
		c.reportf(c.job.Source, Note, "ignored: %s", strings.Join(slices.Sorted(maps.Keys(dropped)), ", "))
	}
}

var quantityUnits = map[string]float64{
	"": 1, "m": 1e-3, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "Ki": 1 << 10, "Mi": 1 << 20, "Gi": 1 << 30, "Ti": 1 << 40,
}

// parseQuantity parses a resource quantity such as 500m or 2Gi. "" is 0.
func parseQuantity(text string) (float64, error) {
	text = cmp.Or(text, "0")
	number := strings.TrimRight(text, "mkKMGTi")
	n, err := strconv.ParseFloat(number, 64)
	unit, ok := quantityUnits[text[len(number):]]
	if err != nil || !ok || !(n >= 0 && n*unit < math.MaxInt64) {
		return 0, fmt.Errorf("invalid resource limit %q", text)
	}
	return math.Round(n*unit*1000) / 1000, nil
}
