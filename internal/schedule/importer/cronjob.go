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
	defaultNamespace           = "default"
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
	job       *ImportedJob
	namespace string
}

// An objectRef identifies a Kubernetes object of a given kind.
type objectRef struct{ namespace, name string }

func (im *Importer) addCronJob(source string, node *yaml.Node) error {
	var manifest cronJob
	if err := cmp.Or(checkRendered(node), decode(node, &manifest)); err != nil {
		return err
	}
	spec, run := &manifest.Spec, &manifest.Spec.JobTemplate.Spec
	pod := &run.Template.Spec

	ref := objectRef{cmp.Or(manifest.Metadata.Namespace, defaultNamespace), manifest.Metadata.Name}
	name := ref.name
	if ref.namespace != defaultNamespace {
		name = ref.namespace + "." + name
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
	c := cronJobConverter{im, job, ref.namespace}
	if *cmp.Or(run.Completions, new(1)) != 1 || *cmp.Or(run.Parallelism, new(1)) != 1 {
		c.pausef("completions and parallelism are not supported; each tick runs one container")
	}
	if err := c.convertPod(pod); err != nil {
		return err
	}
	c.reportDropped(&manifest)
	if err := im.addJob(job, name); err != nil {
		return err
	}

	if earlier := im.objects[ref]; earlier != nil {
		im.pausef(earlier, "%s defines CronJob %q again, and Kubernetes keeps only the last definition", source, name)
	}
	if im.objects == nil {
		im.objects = make(map[objectRef]*ImportedJob)
	}
	im.objects[ref] = job
	return nil
}

var everyValue = regexp.MustCompile(`(^|,)[*?](/0*1)?(,|$)`)

// cronJobExpression converts a Kubernetes cron expression. Kubernetes treats a field as
// unrestricted if any item of its list is "*", "?" or "*/1", which affects how the
// day-of-month and weekday fields combine.
func cronJobExpression(schedule string) string {
	fields := strings.Fields(schedule)
	for i, field := range fields {
		if everyValue.MatchString(field) {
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

func (c cronJobConverter) pausef(format string, args ...any) {
	c.Importer.pausef(c.job, format, args...)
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
		env:          make(map[string]string), secrets: make(map[string]string), optionalSecrets: make(map[string]string),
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
	volumes := make(map[string]volume)
	for _, v := range slices.Backward(pod.Volumes) {
		volumes[v.Name] = v
	}
	for _, mount := range container.VolumeMounts {
		c.convertMount(mount, volumes[mount.Name])
	}
	c.reportUnsupported(pod)
	c.reportPlaceholders(container)
	return nil
}

// reportUnsupported reports pod features that cannot be imported, such as sidecars
// and service accounts. For most such features, it also marks the job as paused.
func (c cronJobConverter) reportUnsupported(pod *podSpec) {
	container := &pod.Containers[0]
	if container.SecurityContext.Privileged || pod.HostPID {
		c.pausef("privileged and hostPID are not supported; run the program on the host instead")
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

	if capabilities := container.SecurityContext.Capabilities; len(capabilities.Add) > 0 {
		c.pausef("capabilities are not supported; run the program on the host instead")
	} else if !slices.ContainsFunc(capabilities.Drop, func(name string) bool { return strings.EqualFold(name, "ALL") }) {
		c.reportf(c.job.Source, Note, "the container has no capabilities, so an entry point that changes its user or a file's owner fails")
	}
	if container.PullPolicy == "Always" || container.PullPolicy == "" && isLatest(container.Image) {
		c.reportf(c.job.Source, Note, "%s is pulled once, not before every run, so a newer push has no effect; use a fixed tag", container.Image)
	}
}

// isLatest reports whether an image has no digest, and no tag other than "latest".
func isLatest(image string) bool {
	_, tag, _ := strings.Cut(path.Base(image), ":")
	return !strings.Contains(image, "@") && cmp.Or(tag, "latest") == "latest"
}

// reportPlaceholders pauses a job whose manifest was not fully rendered.
func (c cronJobConverter) reportPlaceholders(container *containerSpec) {
	found := cmp.Or(findPlaceholder(container.Image, container.WorkingDir), findPlaceholder(slices.Concat(container.Command, container.Args)...))
	for _, v := range container.Env {
		found = cmp.Or(found, findPlaceholder(v.Value))
	}
	if strings.Contains(container.Image, "$") { // for envsubst or kustomize
		found = container.Image
	}
	if found != "" {
		c.pausef("%.80s looks like the placeholder of a template; render the file first", found)
	}
}

func (c cronJobConverter) convertMount(mount volumeMount, source volume) {
	switch {
	case c.expanded > maxExpandedBytes: // the import fails
	case source.EmptyDir != nil && path.Clean(mount.MountPath) == "/tmp": // every container has one
	case source.HostPath.Path != "" && len(mount.Other) == 0:
		bind := path.Join(source.HostPath.Path, mount.SubPath) + ":" + mount.MountPath
		if mount.ReadOnly {
			bind += ":ro"
		}
		if c.reserve(len(bind)) {
			c.job.program.volumes = append(c.job.program.volumes, bind)
		}
	default:
		c.pausef("volume %q is not supported; add %s to the container's volumes", mount.Name, mount.MountPath)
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
