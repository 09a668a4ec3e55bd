package service

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestLoadConfig_ReportsAllErrors(t *testing.T) {
	env := map[string]string{
		"MODE": "leader", "CONCURRENCY": "-1", "DRAIN_TIMEOUT": "30", "LOG_LEVEL": "loud", "GRPC_INSECURE": "maybe",
		"CLUSTER_PEERS": "a:7400", "CLUSTER_JOIN": "a:7400", "GRPC_ADDR": ":7443", "GRPC_TLS_KEY": "tls.key", "CLUSTER_HANDOVER": "true",
		"WORKER_LABELS": "gpu", "WORKER_RESOURCES": "gpu=0", "MAX_PAYLOAD": "1M",
	}
	_, err := LoadConfig(func(name string) string { return env[name] })
	for name := range env {
		if err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("error does not name %s: %v", name, err)
		}
	}
}

func TestLoadConfig_RetentionKeepsOtherLimits(t *testing.T) {
	cfg, err := LoadConfig(func(name string) string { return map[string]string{"RETENTION_FAILED": "720h"}[name] })
	if r := cfg.retention; err != nil || r.MaxAge != 168*time.Hour || r.FailedMaxAge != 720*time.Hour || r.MaxRuns == 0 || r.MaxBytes == 0 {
		t.Errorf("got %+v, %v", r, err)
	}
}

func TestLoadConfig_VariablesAreDocumented(t *testing.T) {
	guide, err := os.ReadFile("../../docs/deployment.md")
	if err != nil {
		t.Fatal(err)
	}
	_, err = LoadConfig(func(name string) string {
		if !strings.Contains(string(guide), "`"+name+"`") {
			t.Errorf("deployment.md does not list %s", name)
		}
		return " \r\n"
	})
	if err != nil {
		t.Errorf("blank variables: %v", err)
	}
}

func TestVariables_ListEverythingButCredentials(t *testing.T) {
	credential := regexp.MustCompile(`PASSWORD|TOKEN|SECRET|WEBHOOK|KEYS$`)
	_, err := LoadConfig(func(name string) string {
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
		_, err := LoadConfig(func(name string) string { return env[name] })
		if (err == nil) != c.ok || err != nil && !strings.Contains(err.Error(), "--node-id") {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestAddSlots_KeepsExplicitConcurrency(t *testing.T) {
	for setting, want := range map[string]int{"": 42, "32": 32, "0": 0} {
		cfg, err := LoadConfig(func(name string) string { return map[string]string{"CONCURRENCY": setting}[name] })
		if got := cfg.AddSlots(10); err != nil || got != want {
			t.Errorf("CONCURRENCY=%s: got %d, %v; want %d", setting, got, err, want)
		}
	}
}
