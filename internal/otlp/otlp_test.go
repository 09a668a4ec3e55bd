package otlp

import (
	"errors"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/attribute"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "OTEL_") {
			_ = os.Unsetenv(name) // a developer's settings must not apply
		}
	}
	testmain.Run(m)
}

func TestExporterConfig_FollowsVariables(t *testing.T) {
	for variables, want := range map[string]exporterConfig{
		"":                             {enabled: true, insecure: true},
		"EXPORTER_OTLP_INSECURE=false": {enabled: true},
		"EXPORTER_OTLP_ENDPOINT=https://example.com EXPORTER_OTLP_HEADERS=a=b%20c,d=e==": {enabled: true},
		"EXPORTER_OTLP_PROTOCOL=http/json EXPORTER_OTLP_METRICS_PROTOCOL=grpc":           {enabled: true, grpc: true, insecure: true},
		"METRICS_EXPORTER=prometheus,otlp":                                               {enabled: true, insecure: true},
		"METRICS_EXPORTER=none EXPORTER_OTLP_PROTOCOL=http/json":                         {},
	} {
		t.Run(variables, func(t *testing.T) {
			for v := range strings.FieldsSeq(variables) {
				name, value, _ := strings.Cut(v, "=")
				t.Setenv("OTEL_"+name, value)
			}
			if got, err := loadExporterConfig("METRICS"); got != want || err != nil {
				t.Errorf("got %+v, %v; want %+v", got, err, want)
			}
		})
	}
}

func TestExporterConfig_RejectsInvalidVariables(t *testing.T) {
	for name, value := range map[string]string{
		"OTEL_LOGS_EXPORTER":              "console",
		"OTEL_EXPORTER_OTLP_PROTOCOL":     "http/json",
		"OTEL_EXPORTER_OTLP_ENDPOINT":     "me:secret@example.com:4317",
		"OTEL_EXPORTER_OTLP_HEADERS":      "Authorization: Basic secret==",
		"OTEL_EXPORTER_OTLP_LOGS_HEADERS": "key=secret%",
		"OTEL_EXPORTER_OTLP_CERTIFICATE":  "missing.pem",
		"OTEL_EXPORTER_OTLP_CLIENT_KEY":   "-----BEGIN secret",
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(name, value)
			_, err := loadExporterConfig("LOGS")
			if err == nil || !strings.Contains(err.Error(), name) || strings.Contains(err.Error(), "secret") {
				t.Errorf("got %v, want an error that names the variable and no credential", err)
			}
		})
	}
}

func TestExportHandler_SanitizesValues(t *testing.T) {
	type account struct {
		Name     string
		Password string `json:"-"`
	}
	var out strings.Builder
	to := slog.NewTextHandler(&out, nil)
	id := scheduler.RunID{1}
	slog.New(exportHandler{to, to.Enabled}).With("k\xff", "v\xff").Info("m\xff", slog.Group("g", "error", errors.New("e\xff")),
		"id", id, "n", 1, "account", account{"a", "secret"}, "long", strings.Repeat("x", 1<<20))

	_, got, _ := strings.Cut(out.String(), "msg=")
	want := `m? k?=v? g.error=e? id=` + id.String() + ` n=1 account="{\"Name\":\"a\"}" long=` + strings.Repeat("x", maxStringBytes) + "…\n"
	if got != want {
		t.Errorf("got %.200s (%d bytes), want %.200s (%d)", got, len(got), want, len(want))
	}
}

func TestRedactAttributes_MasksOnlySecrets(t *testing.T) {
	attrs := func(password string) []attribute.KeyValue {
		return []attribute.KeyValue{
			attribute.String("key", "customer-7"), attribute.Int("token", 3), attribute.String("db_password", password),
			{Key: "group", Value: attribute.MapValue(attribute.String("error", "GET /?token="+password))},
		}
	}
	if got, want := redactAttributes(attrs("hunter2")), attrs("••••"); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestPipeline_LogsOneErrorPerMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		p := &Pipeline{local: slog.New(slog.NewTextHandler(&out, nil))}
		for range 90 {
			p.logError(errors.New("refused"))
			time.Sleep(time.Second)
		}
		if got := strings.Count(out.String(), "refused"); got != 2 {
			t.Errorf("got %d records, want 2", got)
		}
	})
}
