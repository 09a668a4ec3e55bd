package main

import (
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/smtptest"
)

// newOperator returns an operator and the name of their account.
func newOperator(t *testing.T) (*operator, string) {
	t.Helper()
	me, err := user.Current()
	if err != nil {
		t.Skip("a job needs a named user")
	}
	return &operator{t, apitest.Context(t), t.TempDir()}, me.Username
}

// read returns the content of a file, which is empty until a job creates it.
func (o *operator) read(name string) string {
	data, _ := os.ReadFile(filepath.Join(o.dir, name))
	return string(data)
}

// write replaces a file atomically, as an editor does.
func (o *operator) write(name, text string) {
	path := filepath.Join(o.dir, name)
	apitest.NoError(o.T, os.WriteFile(path+".new", []byte(text), 0o600))
	apitest.NoError(o.T, os.Rename(path+".new", path))
}

// edit replaces the matches of a pattern in a file.
func (o *operator) edit(name, pattern, replacement string) {
	before := o.read(name)
	after := regexp.MustCompile(pattern).ReplaceAllString(before, replacement)
	if after == before {
		o.Fatalf("%s has no %q:\n%s", name, pattern, before)
	}
	o.write(name, after)
}

func (o *operator) until(what string, done func() bool) {
	for ; !done(); time.Sleep(20 * time.Millisecond) {
		if o.ctx.Err() != nil {
			o.Fatalf("timed out waiting for %s", what)
		}
	}
}

func (o *operator) awaitText(name, text string) {
	o.until(text+" in "+name, func() bool { return strings.Contains(o.read(name), text) })
}

func (o *operator) awaitMoreLines(name string, n int) {
	n += strings.Count(o.read(name), "\n")
	o.until("more lines in "+name, func() bool { return strings.Count(o.read(name), "\n") >= n })
}

// run executes an online command, and returns its output.
func (s *server) run(args ...string) string {
	cmd := s.command(args...)
	cmd.Env = append(cmd.Env, "ESCAPEMENT_URL="+s.url, "ESCAPEMENT_USER=operator", "ESCAPEMENT_PASSWORD="+s.password)
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.Fatalf("%v: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

func TestLongServe_ReplacesCron(t *testing.T) {
	t.Parallel()
	o, me := newOperator(t)
	mail := smtptest.Start(t, smtptest.Options{})

	crontab := []string{"MAILTO=ops@example.com\n"}
	for _, job := range []struct{ name, when, script string }{
		{"archive", "@yearly", `echo "started $1" >> archive.log; until [ -e release ]; do sleep 0.1; done; echo "finished $1" >> archive.log`},
		{"beat", "* * * * *", `echo "$1" >> beat.log`},
		{"hang", "* * * * *", `echo started >> hang.log; exec sleep 600`},
		{"obsolete", "* * * * *", `echo ran >> obsolete.log`},
		{"report", "@yearly", `echo "disk is full" >&2; exit 3`},
	} {
		path := filepath.Join(o.dir, job.name+".sh")
		apitest.NoError(t, os.WriteFile(path, []byte("#!/bin/sh\ncd \"$(dirname \"$0\")\"\n"+job.script+"\n"), 0o700))
		crontab = append(crontab, job.when+" "+path+" version-1\n")
	}
	o.write("crontab", strings.Join(crontab, ""))
	if out, err := o.command("import", "crontab", "--zone", "UTC", "--user", me).CombinedOutput(); err != nil {
		t.Fatalf("import: %v\n%s", err, out)
	}
	o.edit("schedules.yaml", `\* \* \* \* \*`, "* * * * * *") // every second

	// The hung job would fill these slots within seconds.
	node := o.serve("--commands", "commands.conf", "--schedules", "schedules.yaml", "--concurrency", "8", "--drain-timeout", "10ms",
		"--smtp-url", mail.URL, "--console-url", "https://cron.example.com")
	node.readConsoleAccess()
	o.awaitText("obsolete.log", "ran")
	long := node.run("schedules", "run", "archive")
	o.awaitText("archive.log", "started version-1")

	// Change every command, delete one job and add another.
	o.edit("commands.conf", "version-1", "version-2")
	o.edit("commands.conf", "ops@example.com", "oncall@example.com")
	o.edit("commands.conf", `task: obsolete`, "task: added")
	o.edit("commands.conf", `/[\w/.-]*obsolete.sh`, "echo >> "+filepath.Join(o.dir, "added.log"))
	o.edit("schedules.yaml", `(id|task): obsolete`, "$1: added")
	if out, err := o.command("lint", "commands.conf", "schedules.yaml").CombinedOutput(); err != nil {
		t.Fatalf("lint: %v\n%s", err, out)
	}
	o.awaitText("beat.log", "version-2")
	failed := node.run("schedules", "run", "report")
	o.awaitText("added.log", "version-2")
	o.until("the deletion", func() bool { return !strings.Contains(node.run("schedules", "list"), "obsolete") })

	o.write("release", "")
	node.await("api/v1/runs/"+long, `"succeeded"`)
	apitest.WantEqual(t, "log of the long job", o.read("archive.log"), "started version-1\nfinished version-1\n")
	obsolete := o.read("obsolete.log")

	// A broken edit is reported, and changes nothing.
	o.edit("commands.conf", `shell:`, "shel:")
	apitest.NoError(t, node.cmd.Process.Signal(syscall.SIGHUP))
	node.await("api/v1/health", "commands_file_rejected")

	// The hung job has reached its limit, and the others still run.
	node.await("api/v1/runs?task=hang&state=failed", "not started")
	o.awaitMoreLines("beat.log", 2)

	// A new leader sends nothing for its first 20 seconds, which is most of this test.
	message := mail.Next(o.ctx, t)
	for !strings.Contains(message.Subject, "report") { // the hung job is reported too
		message = mail.Next(o.ctx, t)
	}
	apitest.WantLines(t, "recipients", message.To, "oncall@example.com")
	for _, want := range []string{"report.sh version-2", "exit code 3", "disk is full", "https://cron.example.com/runs/" + failed} {
		if !strings.Contains(message.Body, want) {
			t.Errorf("the mail lacks %q:\n%s", want, message.Body)
		}
	}

	apitest.WantEqual(t, "log of the deleted job", o.read("obsolete.log"), obsolete)
	node.stop()
}

func TestLongServe_WorkerReloadsCommands(t *testing.T) {
	t.Parallel()
	o, me := newOperator(t)
	commands := func(task, script string) string {
		return "commands: [{task: " + task + ", user: " + me + ", dir: '" + o.dir + "', shell: '" + script + "'}]"
	}
	o.write("commands.conf", commands("long", "echo started > log; until [ -e release ]; do sleep 0.1; done; echo finished"))
	o.write("schedules.yaml", "schedules: [{id: later, task: added, cron: '* * * * * *'}]")

	node := o.serve("--schedules", "schedules.yaml", "--grpc-addr", "127.0.0.1:0")
	node.readConsoleAccess()
	address, _, _ := strings.Cut(node.printed(`"address":"`), `"`)
	worker := o.serve("--mode", "worker", "--nodes", address, "--commands", "commands.conf")
	worker.printed("worker connected")
	long := node.run("runs", "enqueue", "long")
	o.awaitText("log", "started")

	o.write("commands.conf", "commands: [")
	apitest.NoError(t, worker.cmd.Process.Signal(syscall.SIGHUP))
	node.await("api/v1/health", "worker_warning")

	o.write("commands.conf", commands("added", "echo added > log"))
	o.awaitText("log", "added")
	o.write("release", "")
	node.await("api/v1/runs/"+long, `"succeeded"`)
	node.await("api/v1/runs/"+long+"/log?as=events", `"finished"`)
	worker.stop()
	node.stop()
}

func TestLongServe_ReapsOrphansAsFirstProcess(t *testing.T) {
	t.Parallel()
	o, _ := newOperator(t)
	namespace := []string{"--user", "--map-root-user", "--pid", "--fork", "--kill-child", "--mount-proc"}
	if out, err := exec.CommandContext(o.ctx, "unshare", append(namespace, "true")...).CombinedOutput(); err != nil {
		t.Skipf("cannot create a PID namespace: %v %s", err, out)
	}

	// The inner shell leaves an orphan. It stays in /proc, as a zombie, until it is reaped.
	o.write("commands.conf", `commands:
  - task: orphan
    user: root
    attempts: 1
    shell: |
      orphan=$(sh -c 'sleep 0.1 >/dev/null & echo $!')
      while [ -e /proc/$orphan ]; do sleep 0.05; done
      exit 3
`)
	cmd := o.command("serve", "--http-addr", "127.0.0.1:0", "--commands", "commands.conf")
	wrapped := exec.CommandContext(o.ctx, "unshare", append(namespace, cmd.Args...)...)
	wrapped.Dir, wrapped.Env = cmd.Dir, cmd.Env
	node := o.start(wrapped)
	node.readConsoleAccess()
	node.await("readyz", "")
	node.await("api/v1/runs/"+node.run("runs", "enqueue", "orphan"), "exit code 3")

	// Process 1 is the child of unshare, and must forward the signal and the exit status.
	pid := strconv.Itoa(wrapped.Process.Pid)
	children, err := os.ReadFile("/proc/" + pid + "/task/" + pid + "/children")
	if err != nil {
		t.Skipf("cannot find process 1: %v", err)
	}
	first, err := strconv.Atoi(strings.TrimSpace(string(children)))
	apitest.NoError(t, err)
	apitest.NoError(t, syscall.Kill(first, syscall.SIGTERM))
	node.printed("scheduler stopped")
	apitest.NoError(t, wrapped.Wait())
}
