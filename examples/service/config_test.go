package main

import (
	"os"
	"strings"
	"testing"
)

func TestLoadConfig_ReportsAllErrors(t *testing.T) {
	env := map[string]string{
		"MODE": "leader", "CONCURRENCY": "-1", "DRAIN_TIMEOUT": "30", "LOG_LEVEL": "loud", "GRPC_INSECURE": "maybe",
		"CLUSTER_PEERS": "a:7400", "CLUSTER_JOIN": "a:7400", "GRPC_ADDR": ":7443", "GRPC_TLS_KEY": "tls.key", "CLUSTER_HANDOVER": "true",
	}
	_, err := loadConfig(func(name string) string { return env[name] })
	for name := range env {
		if err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("error does not name %s: %v", name, err)
		}
	}
}

func TestLoadConfig_VariablesAreDocumented(t *testing.T) {
	guide, err := os.ReadFile("../../docs/deployment.md")
	if err != nil {
		t.Fatal(err)
	}
	_, err = loadConfig(func(name string) string {
		if !strings.Contains(string(guide), "`"+name+"`") {
			t.Errorf("deployment.md does not list %s", name)
		}
		return " \r\n"
	})
	if err != nil {
		t.Errorf("blank variables: %v", err)
	}
}
