package s3

import (
	"net/http"
	"regexp"
	"strings"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/signer"
)

// A regionTransport corrects the host of requests to an Amazon region that minio-go does not
// know. The client replaces every Amazon endpoint from its own table, and falls back to
// us-east-1 while it still signs for the right region.
type regionTransport struct {
	http.RoundTripper
	endpoint string // the configured host
	creds    func() (credentials.Value, error)
}

const fallbackDomain = ".us-east-1.amazonaws.com"

var signedRegion = regexp.MustCompile(`/\d{8}/([a-z0-9-]+)/s3/aws4_request`)

func (t regionTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	prefix, isFallback := strings.CutSuffix(r.URL.Host, fallbackDomain)
	m := signedRegion.FindStringSubmatch(r.Header.Get("Authorization"))
	if !isFallback || m == nil || m[1] == "us-east-1" || strings.HasSuffix(t.endpoint, fallbackDomain) {
		return t.RoundTripper.RoundTrip(r)
	}

	key, err := t.creds()
	if err != nil {
		if r.Body != nil {
			_ = r.Body.Close() // nothing was sent
		}
		return nil, err
	}
	r = r.Clone(r.Context())
	if r.URL.Host = prefix + "." + m[1] + ".amazonaws.com"; strings.HasSuffix(t.endpoint, ".cn") {
		r.URL.Host += ".cn"
	}
	r.Host = r.URL.Host
	return t.RoundTripper.RoundTrip(signer.SignV4(*r, key.AccessKeyID, key.SecretAccessKey, key.SessionToken, m[1]))
}
