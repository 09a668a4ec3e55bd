package commandfile_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/escapement-go/scheduler/internal/commandfile"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestDescribe_SummarizesCommands(t *testing.T) {
	f, err := commandfile.Parse([]byte(`
variables:
  db: {env: {DB_PASSWORD: hunter2, HOST: primary}, secrets: {A: {env: A}, B: {value: "it's me"}}}
commands:
  - {task: script, shell: "load primary hunter2 from-env\n", variables: [db], description: Uses hunter2, mail_to: "a@example.com, B <b@example.com>"}
  - {task: program, path: load, args: ["it's me", two words, --token, x, "{day}"], variables: [db], mail_to: ""}
  - {task: container, container: {image: "db:1"}, args: [sh, -c, "mysql -px -e 'select 1'"], mail_to: []}
  - {task: request, http: {url: "https://example.com/?token=x&a=b", header: {X-Key: y}}, mail_to: [c@example.com]}
  - {task: plain, shell: ls}
`))
	apitest.NoError(t, err)
	want := map[string]commandfile.Summary{
		"script":    {CommandLine: "load primary *** ***", Description: "Uses ***", MailTo: []string{"a@example.com", "b@example.com"}},
		"program":   {CommandLine: "load *** 'two words' --token *** {day}", MailTo: []string{}, NoMail: true},
		"container": {CommandLine: `[db:1] sh -c "mysql -p*** -e 'select 1'"`, MailTo: []string{}, NoMail: true},
		"request":   {CommandLine: "POST https://example.com/?token=***&a=b", MailTo: []string{"c@example.com"}},
		"plain":     {CommandLine: "ls"},
	}
	if diff := cmp.Diff(want, f.Describe(func(string) string { return "from-env" }), cmpopts.IgnoreFields(commandfile.Summary{}, "MaskLine")); diff != "" {
		t.Error(diff)
	}
}

func TestMask_HidesPasswords(t *testing.T) {
	for command, want := range map[string]string{
		`psql postgres://shop:p@ss@db/shop`:                  `psql postgres://shop:***@db/shop`,
		`psql postgres://shop:a/b@db/shop`:                   `psql postgres://shop:***@db/shop`,
		`psql "host=db password=x user=a"`:                   `psql "host=db password=*** user=a"`,
		`PGPASSWORD='a b' pg_dump -p 5432`:                   `PGPASSWORD=*** pg_dump -p 5432`,
		`sh -c 'API_TOKEN=x report' && echo "done"`:          `sh -c 'API_TOKEN=*** report' && echo "done"`,
		`/usr/bin/mysqldump -u a -p"x y" shop; mkdir -pv a`:  `/usr/bin/mysqldump -u a -p*** shop; mkdir -pv a`,
		`echo $(mysql -px) "$(mysql --password=y)"`:          `echo $(mysql -p***) "$(mysql --password=***)"`,
		"sshpass \\\n -p x ssh host":                         "sshpass \\\n -p *** ssh host",
		`redis-cli -a x save`:                                `redis-cli -a *** save`,
		`load "--password=a b" --api-key c`:                  `load "--password=***" --api-key ***`,
		`docker run -e DB_PASS=x --env=SECRET_KEY=y a`:       `docker run -e DB_PASS=*** --env=SECRET_KEY=*** a`,
		`curl -fsu 'a:x y' --user=b:z -u c host`:             `curl -fsu 'a:***' --user=b:*** -u c host`,
		`curl -H "Authorization: Basic x" -H 'X-Api-Key: y'`: `curl -H "Authorization: ***" -H 'X-Api-Key: ***'`,
		`curl -d '{"password": "x"}' -d "{\"token\":\"y\"}"`: `curl -d '{"password": "***"}' -d "{\"token\":\"***\"}"`,
		`curl https://hooks.slack.com/services/T1/B2/x`:      `curl https://hooks.slack.com/services/***`,
		`ssh host "load --password \"a b\""`:                 `ssh host "load --password ***"`,
		`openssl enc -pass pass:x`:                           `openssl enc -pass ***`,
		`load --password=x 'unclosed`:                        `load --password=*** 'unclosed`,
	} {
		apitest.WantEqual(t, command, commandfile.Mask(command), want)
	}
}

func TestMask_KeepsOtherText(t *testing.T) {
	for _, command := range []string{
		`mkdir -p /a && ssh -p 22 host`,
		`mysql -p shop`,
		`pg_dump --no-password shop`,
		`restic --password-file /etc/key backup`,
		`PGPASSFILE=/a PWD=/b psql`,
		`curl http://host:8080/a@b?page=2`,
		`echo "a \"b\"" 'c' | awk '{print $1}' >/dev/null 2>&1`,
		`Rotate the token: it's due weekly`,
	} {
		apitest.WantEqual(t, command, commandfile.Mask(command), command)
	}
}

func TestParse_ExpandsSharedVariables(t *testing.T) {
	f, err := commandfile.Parse([]byte(`
variables:
  first: {env: {A: first, B: first, C: first}, secrets: {D: {value: first}}}
  second: {env: {D: second}, secrets: {B: {value: second}}}
commands:
  - {task: a, shell: ls, variables: [first, second], env: {C: own}}
  - {task: b, shell: ls, variables: [first]}
`))
	apitest.NoError(t, err)
	for i, want := range []commandfile.VariableSet{
		{Env: map[commandfile.Text]commandfile.Text{"A": "first", "C": "own", "D": "second"}, Secrets: map[commandfile.Text]commandfile.Secret{"B": {Value: "second"}}},
		f.Variables["first"],
	} {
		if diff := cmp.Diff(want, commandfile.VariableSet{Env: f.Commands[i].Env, Secrets: f.Commands[i].Secrets}); diff != "" {
			t.Errorf("command %d: %s", i, diff)
		}
	}
}

func TestDescribe_MasksOutputLikeCommandLine(t *testing.T) {
	f, err := commandfile.Parse([]byte("commands: [{task: dump, shell: ./dump, env: {PGPASSWORD: hunter2, DB: shop}}]"))
	if err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{
		"login to shop with hunter2 failed": "login to shop with *** failed",
		"+ mysqldump -uroot -pinline shop":  "+ mysqldump -uroot -p*** shop",
		`can't open "shop": (2)`:            `can't open "shop": (2)`,
	} {
		if got := f.Describe(nil)["dump"].MaskLine(line); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
