package otlp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"go.opentelemetry.io/otel/exporters/otlp/otlplog/otlploggrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlplog/otlploghttp"
	"go.opentelemetry.io/otel/exporters/otlp/otlpmetric/otlpmetricgrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlpmetric/otlpmetrichttp"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
)

// maxBatch is the default number of spans or log records per export. That of a failure has
// up to two strings of 4 KiB, and a Collector accepts 4 MiB over gRPC.
const maxBatch = 256

// defaultTimeout is the specification's default for OTEL_EXPORTER_OTLP_TIMEOUT.
const defaultTimeout = 10 * time.Second

// untilTimeout makes an exporter retry a temporary status until its context ends; see [retrier].
var untilTimeout = otlptracehttp.RetryConfig{Enabled: true, InitialInterval: minRetryDelay, MaxInterval: maxRetryDelay}

// headerName matches an HTTP token. The exporters drop a header with any other name.
var headerName = regexp.MustCompile("^[\\w!#$%&'*+.^`|~-]+$")

// An exporterConfig selects the exporter of one signal, which reads the other variables itself.
type exporterConfig struct {
	enabled bool
	grpc    bool

	// insecure is set for the default endpoint. The specification makes it plaintext, but
	// Go's exporters would use TLS.
	insecure bool
}

// loadExporterConfig reads the variables of TRACES, METRICS or LOGS. It rejects malformed
// endpoints and headers, which the exporters would ignore, and unreadable certificates, without
// which they would continue. Its errors contain no credentials.
func loadExporterConfig(signal string) (c exporterConfig, _ error) {
	name := "OTEL_" + signal + "_EXPORTER"
	for kind := range strings.SplitSeq(cmp.Or(getenv(name), "otlp"), ",") {
		kind = strings.ToLower(strings.TrimSpace(kind))
		scraped := kind == "prometheus" && signal == "METRICS" // always served
		if kind != "otlp" && kind != "none" && !scraped {
			return c, fmt.Errorf("%s must be otlp or none, got %q", name, kind)
		}
		c.enabled = c.enabled || kind == "otlp"
	}
	if !c.enabled {
		return c, nil
	}

	name, protocol := exporterSetting(signal, "PROTOCOL")
	c.grpc = protocol == "grpc"
	if !c.grpc && protocol != "" && protocol != "http/protobuf" {
		return c, fmt.Errorf("%s must be http/protobuf or grpc, got %q", name, protocol)
	}

	name, endpoint := exporterSetting(signal, "ENDPOINT")
	u, err := url.Parse(endpoint)
	isURL := err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
	if endpoint != "" && !isURL {
		return c, fmt.Errorf("%s must be an http:// or https:// URL", name)
	}
	_, insecure := exporterSetting(signal, "INSECURE")
	_, certificate := exporterSetting(signal, "CERTIFICATE")
	c.insecure = endpoint == "" && insecure == "" && certificate == ""

	for _, setting := range []string{"CERTIFICATE", "CLIENT_CERTIFICATE", "CLIENT_KEY"} {
		name, path := exporterSetting(signal, setting)
		if path == "" {
			continue
		}
		// The error omits the value, which may be a key instead of its path.
		if _, err := os.ReadFile(path); err != nil {
			return c, fmt.Errorf("%s must name a readable file: %w", name, errors.Unwrap(err))
		}
	}

	name, headers := exporterSetting(signal, "HEADERS")
	for header := range strings.SplitSeq(headers, ",") {
		key, value, found := strings.Cut(strings.TrimSpace(header), "=")
		_, err := url.PathUnescape(value)
		isPair := found && err == nil && headerName.MatchString(strings.TrimSpace(key))
		if headers != "" && !isPair {
			return c, fmt.Errorf("%s must be a comma-separated list of name=value, with percent-encoded values", name)
		}
	}
	return c, nil
}

func (c exporterConfig) spanExporter(ctx context.Context) (sdktrace.SpanExporter, error) {
	if c.grpc {
		retry := otlptracegrpc.WithRetry(otlptracegrpc.RetryConfig(untilTimeout))
		return otlptracegrpc.New(ctx, append(optionIf(c.insecure, otlptracegrpc.WithInsecure()), retry)...)
	}
	retry := otlptracehttp.WithRetry(untilTimeout)
	return otlptracehttp.New(ctx, append(optionIf(c.insecure, otlptracehttp.WithInsecure()), retry)...)
}

func (c exporterConfig) metricExporter(ctx context.Context) (sdkmetric.Exporter, error) {
	if c.grpc {
		retry := otlpmetricgrpc.WithRetry(otlpmetricgrpc.RetryConfig(untilTimeout))
		return otlpmetricgrpc.New(ctx, append(optionIf(c.insecure, otlpmetricgrpc.WithInsecure()), retry)...)
	}
	retry := otlpmetrichttp.WithRetry(otlpmetrichttp.RetryConfig(untilTimeout))
	return otlpmetrichttp.New(ctx, append(optionIf(c.insecure, otlpmetrichttp.WithInsecure()), retry)...)
}

func (c exporterConfig) logExporter(ctx context.Context) (sdklog.Exporter, error) {
	if c.grpc {
		retry := otlploggrpc.WithRetry(otlploggrpc.RetryConfig(untilTimeout))
		return otlploggrpc.New(ctx, append(optionIf(c.insecure, otlploggrpc.WithInsecure()), retry)...)
	}
	retry := otlploghttp.WithRetry(otlploghttp.RetryConfig(untilTimeout))
	return otlploghttp.New(ctx, append(optionIf(c.insecure, otlploghttp.WithInsecure()), retry)...)
}

// exporterTimeout returns the timeout that the exporter of a signal reads from its variables.
func exporterTimeout(signal string) time.Duration {
	_, text := exporterSetting(signal, "TIMEOUT")
	milliseconds, err := strconv.Atoi(text)
	switch {
	case err != nil:
		return defaultTimeout
	case milliseconds <= 0: // no limit
		return math.MaxInt64
	}
	return time.Duration(milliseconds) * time.Millisecond
}

// exporterSetting returns a signal's own variable if it is set, or else the common one.
func exporterSetting(signal, setting string) (name, value string) {
	name = "OTEL_EXPORTER_OTLP_" + signal + "_" + setting
	if getenv(name) == "" {
		name = "OTEL_EXPORTER_OTLP_" + setting
	}
	return name, getenv(name)
}

func getenv(name string) string { return strings.TrimSpace(os.Getenv(name)) }

// unlessSet returns the option unless the variable that it would override is set.
func unlessSet[T any](variable string, option T) []T { return optionIf(getenv(variable) == "", option) }

func optionIf[T any](condition bool, option T) []T {
	if condition {
		return []T{option}
	}
	return nil
}
