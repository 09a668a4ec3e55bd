package importer

import (
	"github.com/escapement-go/scheduler/internal/commandfile"
)

// importedEdition is the edition that the generated files name.
const importedEdition = 2027

// CommandsFile returns the jobs' programs and containers as a commands file for
// "escapement serve". It declares the same tasks as [Importer.GoFile].
func (im *Importer) CommandsFile() ([]byte, error) {
	file := commandfile.File{Edition: importedEdition, Variables: make(map[commandfile.Text]commandfile.VariableSet)}
	for _, job := range im.Jobs {
		p := &job.program
		c := commandfile.Command{
			Task: commandfile.Text(job.Task), Secrets: make(map[commandfile.Text]commandfile.Secret),
			Description: commandfile.Text(job.description), MailTo: job.mailTo,
			MaxRunning: commandfile.Count(job.maxRunning), AtBoot: job.atBoot && !job.Paused,
			Program: commandfile.Program{
				Path: commandfile.Text(p.path), Dir: commandfile.Text(p.dir), User: commandfile.Text(p.user), Stdin: job.Input != nil,
				Env: make(map[commandfile.Text]commandfile.Text), Grace: commandfile.Text(formatSeconds(p.graceSeconds)), Memory: commandfile.Count(p.memory), CPU: p.cpu,
			},
		}
		c.SetDefault("timeout", "none") // as under cron; a CronJob's deadlines are in its schedule
		if job.taskOptions || job.AtMostOnce {
			c.SetDefault("attempts", "1")
			c.SetDefault("at_most_once", "true")
		}
		if p.image == "" {
			c.Shell, c.Login = commandfile.Text(p.args[1]), true
		} else {
			c.Args, c.LiteralArgs = texts(p.args), len(p.args) > 0
			c.Container = &commandfile.Container{Image: commandfile.Text(p.image), Network: commandfile.Text(p.network), Volumes: texts(p.volumes)}
		}

		for name, value := range p.env {
			if p.shared[name] == nil {
				c.Env[commandfile.Text(name)] = commandfile.Text(value)
			}
		}
		for _, set := range p.variableSets() {
			c.Variables = append(c.Variables, set.name)
			file.Variables[set.name] = set.VariableSet
		}
		for optional, secrets := range map[bool]map[string]string{false: p.secrets, true: p.optionalSecrets} {
			for name, variable := range secrets {
				c.Secrets[commandfile.Text(name)] = commandfile.Secret{Env: commandfile.Text(variable), Optional: optional}
			}
		}
		file.Commands = append(file.Commands, c)
	}
	return file.Marshal()
}

func texts(list []string) (out []commandfile.Text) {
	for _, item := range list {
		out = append(out, commandfile.Text(item))
	}
	return out
}
