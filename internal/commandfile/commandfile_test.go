package commandfile_test

import (
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/worker/exec"
)

func TestMain(m *testing.M) { testmain.Run(m) }

func load(text string) ([]scheduler.Option, error) {
	f, err := commandfile.Parse([]byte(text))
	if err != nil {
		return nil, err
	}
	return f.Options(func(name string) string { return map[string]string{"API_TOKEN": "from-env"}[name] })
}

func TestOptions_RunPrograms(t *testing.T) {
	prereq.Unix(t, "the commands use /bin/sh")
	me, err := user.Current()
	if err != nil {
		t.Skip("the current user has no name")
	}
	keyFile := filepath.Join(t.TempDir(), "key")
	apitest.NoError(t, os.WriteFile(keyFile, []byte("abc\n"), 0o600))
	opts, err := load(fmt.Sprintf(`commands:
  - task: script
    shell: echo "${LOGNAME} $CODE $KEY ${MISSING-unset} $ESCAPEMENT_PARAM_WHO"
    user: %[1]s
    login: true
    env: {CODE: 007}
    params: {who: ".*"}
    secrets: {KEY: {file: %[2]s}, MISSING: {env: NOWHERE, optional: true}}
    queue: scripts
    at_most_once: true
  - task: leak
    shell: echo "$PGPASSWORD ${#PGPASSWORD} $TOKEN_FILE [${API_TOKEN-unset}]"
    env: {PGPASSWORD: correct-horse, TOKEN_FILE: /run/token, API_TOKEN: ""}
    params: {who: word}
    user: %[1]s
  - task: data
    shell: echo $SORT_KEY $SECRET_NAME $MAX_TOKENS $PAGE_TOKEN $AUTH $SSH_PRIVATE_KEY $AWS_SECRET_ACCESS_KEY $GH_TOKEN
    env: {SORT_KEY: created, SECRET_NAME: shop-db, MAX_TOKENS: 100000, PAGE_TOKEN: page-12, AUTH: kerberos,
      SSH_PRIVATE_KEY: /keys/id.pem, AWS_SECRET_ACCESS_KEY: /Jal/rXUtn, GH_TOKEN: abcdefgh}
    params: {who: word}
    user: %[1]s
  - {task: program, path: echo, args: ["{who}", "~"], params: {who: word}, user: %[1]s, timeout: 1m}
`, me.Username, keyFile))
	apitest.NoError(t, err)
	s := apitest.StartRealTime(t, append(opts, apitest.Quiet)...)

	for _, c := range []struct{ task, who, want string }{
		{"script", "$(id)", me.Username + " 007 abc unset $(id)\n"},
		{"leak", "you", "*** 13 /run/token []\n"},
		{"data", "you", "created shop-db 100000 page-12 kerberos /keys/id.pem *** ***\n"},
		{"program", "you", "you ~\n"},
		{"program", "-n", ""},
	} {
		exit, err := apitest.Enqueue(t, s, exec.Command(c.task), exec.Args{Params: map[string]string{"who": c.who}}).Wait(t.Context())
		if cmp.Or(exit.MaskedOutput, exit.Output) != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%s with %q: got %q, %v; want %q", c.task, c.who, exit.Output, err, c.want)
		}
	}
}

func TestOptions_KeepPasswordsOutOfResults(t *testing.T) {
	prereq.Unix(t, "the commands use /bin/sh")
	me, err := user.Current()
	if err != nil {
		t.Skip("the current user has no name")
	}
	opts, err := load(fmt.Sprintf(`commands:
  - task: dump
    shell: echo $PGPASSWORD $API_TOKEN /backup/postgres-1.sql $COOKIE
    env: {PGPASSWORD: hunter22, API_TOKEN: correct-horse, POSTGRES_PASSWORD: postgres, COOKIE: id=4711}
    user: %s
`, me.Username))
	apitest.NoError(t, err)
	s := apitest.StartRealTime(t, append(opts, apitest.Quiet)...)

	exit, err := apitest.Enqueue(t, s, exec.Command("dump"), exec.Args{}).Wait(t.Context())
	apitest.NoError(t, err)
	apitest.WantEqual(t, "stored output", exit.Output, "*** *** /backup/postgres-1.sql id=4711\n")
	apitest.WantEqual(t, "displayed output", exit.MaskedOutput, "*** *** /backup/***-1.sql ***\n")
}

func TestOptions_SendRequests(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `"%s %s %t"`, r.Method, r.URL.Path, r.Header.Get("Authorization") == "Bearer from-env")
	}))
	defer server.Close()
	opts, err := load(`commands:
  - task: ping
    http: {method: PUT, url: "` + server.URL + `/{id}", header: {Authorization: "Bearer {token}"}, allow: [127.0.0.0/8]}
    params: {id: word}
    secrets: {token: {env: API_TOKEN}}
`)
	apitest.NoError(t, err)
	s := apitest.StartRealTime(t, append(opts, apitest.Quiet)...)

	res, err := apitest.Enqueue(t, s, exec.HTTP("ping"), exec.Request{Params: map[string]string{"id": "7"}}).Wait(t.Context())
	apitest.NoError(t, err)
	apitest.WantEqual(t, "response", string(res.Body), `"PUT /7 true"`)
}

func TestOptions_PreemptibleConflictsWithAtMostOnce(t *testing.T) {
	for _, atMostOnce := range []bool{false, true} {
		opts, err := load(fmt.Sprintf("commands: [{task: a, path: echo, preemptible: true, at_most_once: %t}]", atMostOnce))
		if err == nil {
			_, err = scheduler.New(opts...)
		}
		if (err != nil) != atMostOnce {
			t.Errorf("with at_most_once %t: got error %v", atMostOnce, err)
		}
	}
}

func TestParse_RejectsMistakes(t *testing.T) {
	for entry, want := range map[string]string{
		"{task: a, shel: ls}":                                    `line 2: unknown field "shel"`,
		"{task: a, shell: [ls]}":                                 "line 2: unexpected seq",
		"{task: a, path: ls, args: [~]}":                         "line 2: missing value",
		"{task: a, shell: !ls x}":                                `line 2: the YAML tag "!ls"`,
		"{task: a, shell: ls, shell: rm}":                        `"shell" already defined`,
		"{task: ü,\r\n shell: ! grep x}":                         "line 3: YAML drops a leading !",
		"{task: a, shell: ls, attempts: 0}":                      `line 2: task "a": attempts: must be positive`,
		"{task: a, shell: ls, attempts: 1.5}":                    `attempts: "1.5" is not a number`,
		"{task: a, shell: ls, attempts: 4294967297}":             "is not a number from 0 to 2147483647",
		"{task: a, shell: ls, memory_bytes: 512M}":               "want a whole number",
		"{task: a, path: ls, args: -l}":                          "want a list",
		"{task: a, shell: ls, login: maybe}":                     "want true or false",
		"{task: a, shell: ls, variables: [b]}":                   `line 2: task "a": the file's variables have no set named "b"`,
		"{task: a, shell: ls, mail_to: root}":                    `line 2: want an email address such as ops@example.com, got "root"`,
		`{task: a, shell: ls, mail_to: ["a@b.c\nBcc: d@e.f"]}`:   "want an email address",
		"{task: a, shell: ls, mail_to: {a: b}}":                  "want text",
		"{task: a, shell: ls, secrets: {B: {env: C, value: d}}}": "secret B needs either",
		"{task: a, shell: ls, priority: urgent}":                 `line 2: task "a": priority "urgent"`,
		"{task: a, shell: ls, requires: [a]}":                    "requires: value must be a mapping",
		"{task: a, shell: ls, timeout: 0s}":                      "timeout: must be positive",
		"{task: a, shell: ls, cost: 1, cost: 2}":                 `"cost" already defined`,
		"{task: a, shell: ls, debounce_delay: 1s}":               "debounce_delay requires debounce",
		"{task: a, shell: ls, expect_tolerate: 1}":               "Tolerate must be at least 0 and below 1",
		"{task: a, shell: ls, expect_within: -1s}":               "expect_within: ",
		"{shell: ls}":                                  "task is required",
		"{task: a}":                                    `line 2: task "a": one of shell, path`,
		"{task: a, shell: ls, args: [b]}":              "shell cannot be combined with args",
		"{task: a, shell: ls, http: {url: x}}":         "http cannot be combined",
		"{task: a, shell: ls, timeout: 30}":            "timeout: ",
		"{task: a, shell: ls, params: {b: '('}}":       "parameter b: ",
		"{task: a, shell: ls, secrets: {B: {}}}":       "secret B needs either env or file",
		"{task: a, http: {url: x, allow: [loopback]}}": "allow must list networks",
		"{task: a, shell: ls}\n---\ncommands: []":      "only one YAML document",
	} {
		if _, err := load("commands:\n  - " + entry); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", entry, err, want)
		}
	}
}

func TestOptions_ReadSharedDefaults(t *testing.T) {
	opts, err := load(`commands:
  - &first {task: a, http: {url: "http://localhost"}, attempts: 010, backoff: &wait 10m, queue: "", requires: {role: db}}
  - {<<: *first, task: b, backoff: 5m, timeout: *wait}
`)
	apitest.NoError(t, err)
	s := apitest.StartRealTime(t, append(opts, apitest.Quiet)...)

	run := apitest.Enqueue(t, s, scheduler.NewJob[any]("b"), nil) // no worker has the label
	apitest.WantEqual(t, "options", fmt.Sprint(apitest.Get(t, s, run.ID()).Options), "map[attempts:10 backoff:5m0s requires:map[role:[db]] timeout:10m0s]")
}

func TestOptions_DeclareObjective(t *testing.T) {
	opts, err := load(`commands:
  - {task: a, http: {url: "http://localhost"}, expect_within: 10m, expect_tolerate: 0.02, expect_every: 2h}
  - {task: b, http: {url: "http://localhost"}, expect_tolerate: 0}
  - {task: c, http: {url: "http://localhost"}}
`)
	apitest.NoError(t, err)
	s := apitest.StartRealTime(t, append(opts, apitest.Quiet)...)

	var got []string
	for _, status := range apitest.Root.Node(s).Objectives.Statuses() {
		got = append(got, fmt.Sprint(status.Task, " ", status.Target))
	}
	apitest.WantLines(t, "objectives", got, "a {600000000000 0.02 7200000000000}", "b {0 0 0}")
}

func TestParse_ReadsJSON(t *testing.T) {
	f, err := commandfile.Parse([]byte(`{"commands": [{"task": "a", "shell": "! \/bin\/echo \ud83d\ude00", "attempts": "010", "timeout": "none"}]}`))
	apitest.NoError(t, err)
	apitest.WantEqual(t, "shell", f.Commands[0].Shell, "! /bin/echo 😀")
	_, err = f.Options(os.Getenv)
	apitest.NoError(t, err)

	// As YAML, the comment would become part of the second argument.
	_, err = commandfile.Parse([]byte("{\"commands\": [{\"task\": \"a\", \"path\": \"rm\",\n\"args\": [\"-i\", // ask first\n\"x\"]}]}"))
	if err == nil || !strings.Contains(err.Error(), "line 2: invalid JSON") {
		t.Errorf("comment: got %v, want invalid JSON in line 2", err)
	}
}

func TestCheckSecrets_ReportsRequiredOnes(t *testing.T) {
	f, err := commandfile.Parse([]byte("commands:\n  - {task: a, shell: ls, secrets: {A: {env: SET}, B: {env: UNSET}, C: {env: UNSET, optional: true}}}"))
	apitest.NoError(t, err)
	got := f.CheckSecrets(func(name string) string { return map[string]string{"SET": "x"}[name] })
	apitest.WantEqual(t, "errors", fmt.Sprint(got), `[line 2: task "a": secret B: UNSET is not set]`)
}

func FuzzParse_SurvivesRoundTrip(f *testing.F) {
	f.Add("commands:\n  - {task: a, shell: \"\\tb\\nc\", env: {'null': '', '<<': '1e3'}}\n  - {task: 'true', container: {image: x}, args: ['~', '-']}")
	f.Add(`{"commands": [{"task": "a", "shell": "! \/x", "attempts": 3}]}`)
	f.Add("variables: {v: {env: {A: b}}}\ncommands: [{task: a, shell: \"x -p'\", variables: [v], mail_to: ''}]")
	f.Fuzz(func(t *testing.T, text string) {
		first, err := commandfile.Parse([]byte(strings.ToValidUTF8(text, "")))
		if err != nil || strings.Contains(text, "binary") { // the tag !!binary can produce invalid UTF-8
			return
		}
		want, err := first.Marshal()
		apitest.NoError(t, err)
		second, err := commandfile.Parse(want)
		apitest.NoError(t, err)
		got, err := second.Marshal()
		apitest.NoError(t, err)
		apitest.WantEqual(t, "file", string(got), string(want))
	})
}
