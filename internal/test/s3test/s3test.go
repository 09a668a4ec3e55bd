// Package s3test runs SeaweedFS on loopback as an S3 service for tests and benchmarks.
package s3test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// The only credentials that the server accepts.
const (
	AccessKey = "test-access-key"
	SecretKey = "test-secret-key"
)

const (
	bucket     = "backups"
	region     = "us-east-1"
	identities = `{"identities": [{"name": "test", "actions": ["Admin"],
		"credentials": [{"accessKey": "` + AccessKey + `", "secretKey": "` + SecretKey + `"}]}]}`
)

// Credentials returns AccessKey and SecretKey for a client.
func Credentials() *credentials.Credentials { return credentials.NewStaticV4(AccessKey, SecretKey, "") }

// Installed reports whether the SeaweedFS program, weed, is on the PATH.
func Installed() bool {
	_, err := exec.LookPath("weed")
	return err == nil
}

// Start runs an S3 server until the test ends and returns the URL of an empty prefix.
// It skips the test unless ESCAPEMENT_THOROUGH is set and SeaweedFS is installed.
func Start(t *testing.T) (url string) {
	t.Helper()
	thorough.Only(t)
	prereq.Program(t, "weed")
	url, stop, err := Serve(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	return url
}

// WithPrefix returns the URL of another key prefix on the same S3 server.
func WithPrefix(url, name string) string { return strings.Replace(url, "?", "-"+name+"?", 1) }

// Serve starts a local S3 server (SeaweedFS) that keeps its data in dir. It returns an
// s3:// URL for an empty location in the server's bucket. The server runs until stop
// is called; ctx limits only the wait for startup.
func Serve(ctx context.Context, dir string) (url string, stop func(), err error) {
	if err := os.WriteFile(filepath.Join(dir, "s3.json"), []byte(identities), 0o600); err != nil {
		return "", nil, err
	}
	args := []string{
		"-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.peers=none",
		"-volume.max=100", "-master.volumeSizeLimitMB=1024", "-filer.localSocket=filer.sock",
		"-s3", "-s3.config=s3.json", "-s3.localSocket=s3.sock", "-s3.port.iceberg=0",
	}
	var endpoint string // the last address
	for flag := range strings.FieldsSeq("master.port master.port.grpc volume.port volume.port.grpc filer.port filer.port.grpc s3.port.grpc s3.port") {
		endpoint = harness.FreeAddress()
		_, port, _ := net.SplitHostPort(endpoint)
		args = append(args, "-"+flag+"="+port)
	}

	var output strings.Builder
	cmd := exec.CommandContext(context.WithoutCancel(ctx), "weed", args...)
	cmd.Dir, cmd.Env, cmd.Stderr = dir, []string{"HOME=" + dir, "TMPDIR=" + dir}, &output
	cmd.SysProcAttr = harness.DieWithParent()
	if err := cmd.Start(); err != nil {
		return "", nil, err
	}
	stop = func() { _, _ = cmd.Process.Kill(), cmd.Wait() }

	if err := awaitWritable(ctx, endpoint); err != nil {
		stop()
		return "", nil, fmt.Errorf("start SeaweedFS: %w\n%s", err, &output)
	}
	return fmt.Sprintf("s3://%s/test?endpoint=http://%s&region=%s", bucket, endpoint, region), stop, nil
}

func awaitWritable(ctx context.Context, endpoint string) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	client, err := minio.New(endpoint, &minio.Options{
		Creds: Credentials(), Region: region, MaxRetries: 1, Transport: &http.Transport{DisableKeepAlives: true},
	})
	if err != nil {
		return err
	}
	for {
		_ = client.MakeBucket(ctx, bucket, minio.MakeBucketOptions{}) // fails once it exists
		_, err := client.PutObject(ctx, bucket, "ready", strings.NewReader("x"), 1, minio.PutObjectOptions{})
		if err == nil || !clock.Sleep(ctx, 100*time.Millisecond) {
			return err
		}
	}
}
