package service

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

func load(getenv func(string) string) (*Config, error) { return LoadConfig(&Env{Getenv: getenv}) }

func TestLoadConfig_ReportsAllErrors(t *testing.T) {
	env := map[string]string{
		"MODE": "leader", "CONCURRENCY": "-1", "DRAIN_TIMEOUT": "30", "LOG_LEVEL": "loud", "GRPC_INSECURE": "maybe",
		"CLUSTER_PEERS": "a:7400", "CLUSTER_JOIN": "a:7400", "GRPC_ADDR": ":7443", "GRPC_TLS_KEY": "tls.key", "CLUSTER_HANDOVER": "true",
		"ESCAPEMENT_WORKER_LABELS": "gpu", "ESCAPEMENT_WORKER_RESOURCES": "gpu=0", "ESCAPEMENT_MAX_PAYLOAD": "1M", "ESCAPEMENT_PATIENCE": "1s",
	}
	_, err := load(func(name string) string { return env[name] })
	for name := range env {
		if err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("error does not name %s: %v", name, err)
		}
	}
}

func TestLoadConfig_RetentionKeepsOtherLimits(t *testing.T) {
	cfg, err := load(func(name string) string { return map[string]string{"RETENTION_FAILED": "720h"}[name] })
	if r := cfg.retention; err != nil || r.MaxAge != 168*time.Hour || r.FailedMaxAge != 720*time.Hour || r.MaxRuns == 0 || r.MaxBytes == 0 {
		t.Errorf("got %+v, %v", r, err)
	}
}

func TestLoadConfig_VariablesAreDocumented(t *testing.T) {
	guide, err := os.ReadFile("../../docs/reference/environment.md")
	if err != nil {
		t.Fatal(err)
	}
	_, err = load(func(name string) string {
		name = (&Env{Getenv: func(string) string { return "" }}).variable(strings.TrimPrefix(name, Prefix))
		if !strings.Contains(string(guide), "`"+name+"`") {
			t.Errorf("environment.md does not list %s", name)
		}
		return " \r\n"
	})
	if err != nil {
		t.Errorf("blank variables: %v", err)
	}
}

func TestVariables_ListEverythingButCredentials(t *testing.T) {
	credential := regexp.MustCompile(`PASSWORD|TOKEN|SECRET|WEBHOOK_URL|HEADER|SIGNING_KEY|KEYS$`)
	_, err := load(func(name string) string {
		name = strings.TrimPrefix(name, Prefix)
		if listed := slices.ContainsFunc(Variables, func(v Variable) bool { return v.Name == name }); listed == credential.MatchString(name) {
			t.Errorf("%s: listed is %t", name, listed)
		}
		if listed := slices.ContainsFunc(Credentials, func(v Variable) bool { return v.Name == name }); listed != credential.MatchString(name) {
			t.Errorf("%s: listed as a credential is %t", name, listed)
		}
		return ""
	})
	if err != nil {
		t.Error(err)
	}
}

func TestLoadConfig_NewNodeMustBeAPeer(t *testing.T) {
	used := t.TempDir()
	if err := os.WriteFile(used+"/state.db", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		id, dir string
		ok      bool
	}{{"", t.TempDir(), false}, {"", used + "/new", false}, {"c", used, false}, {"", used, true}, {"b", t.TempDir(), true}} {
		env := map[string]string{"CLUSTER_ADDR": "127.0.0.1:0", "CLUSTER_PEERS": "a=a:1,b=b:1", "NODE_ID": c.id, "DATA_DIR": c.dir}
		_, err := load(func(name string) string { return env[name] })
		if (err == nil) != c.ok || err != nil && !strings.Contains(err.Error(), "--node-id") {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestSlots_KeepsExplicitConcurrency(t *testing.T) {
	for setting, want := range map[string]int{"": 42, "32": 32, "0": 0} {
		cfg, err := load(func(name string) string { return map[string]string{"CONCURRENCY": setting}[name] })
		if got := cfg.Slots(10); err != nil || got != want {
			t.Errorf("CONCURRENCY=%s: got %d, %v; want %d", setting, got, err, want)
		}
	}
}

func TestEnv_Precedence(t *testing.T) {
	variables := map[string]string{
		"MODE": "plain", "ESCAPEMENT_MODE": "prefixed", "NODES": "plain", "ESCAPEMENT_NODES": "prefixed",
		"TASKS": "plain", "ESCAPEMENT_TASKS": " ", "SMTP_URL": "plain", "WORKER_DIR": "plain", "BACKUP_KEYS": "plain",
	}
	env := &Env{Getenv: func(name string) string { return variables[name] }, Flags: map[string]string{"MODE": "flag", "SMTP_URL": ""}}
	for name, want := range map[string]string{"MODE": "flag", "NODES": "prefixed", "TASKS": "plain", "SMTP_URL": "", "WORKER_DIR": "", "BACKUP_KEYS": ""} {
		if got := env.Get(name); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestLoadConfig_IgnoresUnusableVariablesOfJobs(t *testing.T) {
	for _, setting := range []string{
		"MAX_PAYLOAD=10MB", "MAX_PAYLOAD=10485760", "WORKER_LABELS=gpu", "WORKER_LABELS=a=" + strings.Repeat("x", 2000),
		"WORKER_RESOURCES=memory=8589934592", "CONSOLE_ALLOW_RESOLVE=admins", "BACKUP_SELF_CONTAINED=yes",
	} {
		name, value, _ := strings.Cut(setting, "=")
		values := map[string]string{name: value}
		getenv := func(name string) string { return values[name] }
		cfg, err := load(getenv)
		if err != nil || len(cfg.env.ignored) != 1 || cfg.maxPayload != 0 || len(cfg.capacity.options()) != 0 {
			t.Errorf("%.40s: got error %v and warnings %v, want one warning and the defaults", setting, err, cfg.env.ignored)
		}
		if _, err := LoadConfig(&Env{Getenv: getenv, Flags: values}); err == nil {
			t.Errorf("%.40s: accepted as a flag", setting)
		}
	}
}

func TestLoadConfig_OmitOutputNeedsPrefix(t *testing.T) {
	for name, want := range map[string]bool{"ESCAPEMENT_WEBHOOK_OMIT_OUTPUT": true, "WEBHOOK_OMIT_OUTPUT": false} {
		vars := map[string]string{name: "true", "WEBHOOK_URL": "https://hook.invalid"}
		cfg, err := load(func(name string) string { return vars[name] })
		if err != nil {
			t.Fatal(err)
		}
		if got := cfg.webhooks[0].OmitOutput; got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
}

func TestLoadConfig_WebhookCredentialsAreNotForSlack(t *testing.T) {
	vars := map[string]string{
		"WEBHOOK_URL": "https://hook.invalid", "SLACK_WEBHOOK_URL": "https://slack.invalid", "ESCAPEMENT_WEBHOOK_FORMAT": "feishu",
		"ESCAPEMENT_WEBHOOK_SIGNING_KEY": "s3cret\n", "ESCAPEMENT_WEBHOOK_HEADER": "authorization: Basic a:b, c\r\nX-Scope-OrgID:shop\n",
	}
	cfg, err := load(func(name string) string { return vars[name] })
	if err != nil {
		t.Fatal(err)
	}
	if h := cfg.webhooks[0]; h.Format != "feishu" || h.SigningKey != "s3cret" || h.Header.Get("Authorization") != "Basic a:b, c" || h.Header.Get("X-Scope-OrgID") != "shop" {
		t.Errorf("got %+v, want the format, the key and both headers", h)
	}
	if h := cfg.webhooks[1]; !h.Slack || h.Format != "" || h.SigningKey != "" || len(h.Header) > 0 {
		t.Errorf("got %+v, want Slack without the other webhook's settings", h)
	}

	for _, header := range []string{"Bearer s3cret", "Bearer s3cret: x", "s3cret:", "X: s3cret\x00"} {
		vars["ESCAPEMENT_WEBHOOK_HEADER"] = header
		if _, err := load(func(name string) string { return vars[name] }); err == nil || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("header %q: got %v, want an error without the value", header, err)
		}
	}
}
