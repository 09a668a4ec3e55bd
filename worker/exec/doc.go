// Package exec provides tasks that run a command, an HTTP request or a container.
//
// [Command] and [HTTP] declare ordinary tasks, shared by callers and workers. Only
// the worker decides what they do, using [WithCommand], [WithContainer] or
// [WithHTTP]. Callers supply parameters, which the worker validates:
//
//	var Backup = exec.Command("backup", scheduler.Timeout(time.Hour))
//
//	// Worker
//	s, err := scheduler.New(scheduler.WithEdition(2027), scheduler.WithDataDir("data"), exec.WithCommand(Backup, exec.Program{
//		Path:   "/usr/local/bin/backup",
//		Args:   []string{"--target={target}"},
//		Params: exec.Params{"target": exec.Word},
//	}))
//
//	// Caller
//	Backup.Enqueue(ctx, s, exec.Args{Params: map[string]string{"target": "db"}})
//
// # Security
//
// Callers can pass only the parameters, extra arguments and input that the worker
// declares. They cannot choose a program, image, host or environment variable, and
// no shell interprets their values.
//
// # Termination
//
// When an attempt is canceled, its processes receive SIGTERM, then SIGKILL after
// [Program].Grace. On Linux, all remaining descendants are killed before any
// attempt finishes, including those that left the process group. After a normal
// exit, background processes other than daemons first get Grace to finish. Other
// systems kill only the program itself.
package exec
