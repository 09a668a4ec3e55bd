package remote

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
)

// RequireToken rejects callers with [codes.Unauthenticated] unless they send one
// of the tokens, as [Config].Token or as "authorization: Bearer <token>"
// metadata. An empty token matches no caller. The check precedes [Authorize].
//
// To rotate a token, list both on the nodes, update the workers and clients, and
// then remove the old one.
func RequireToken(tokens ...string) ServerOption {
	return func(s *service) {
		s.tokens.required = true
		for _, token := range tokens {
			if token != "" {
				s.tokens.digests = append(s.tokens.digests, sha256.Sum256([]byte(token)))
			}
		}
	}
}

// A tokenVerifier checks bearer tokens. It compares digests, so that timing
// reveals neither a token nor its length.
type tokenVerifier struct {
	required bool
	digests  [][sha256.Size]byte
}

func (v *tokenVerifier) verify(ctx context.Context) error {
	if !v.required {
		return nil
	}
	for _, value := range metadata.ValueFromIncomingContext(ctx, "authorization") {
		scheme, token, _ := strings.Cut(value, " ")
		got := sha256.Sum256([]byte(token))
		for _, want := range v.digests {
			if strings.EqualFold(scheme, "Bearer") && subtle.ConstantTimeCompare(got[:], want[:]) == 1 {
				return nil
			}
		}
	}
	return status.Error(codes.Unauthenticated, "token is missing or not accepted by this node")
}

type bearerToken string

// validate rejects characters that cannot be sent as gRPC metadata, such as the
// newline at the end of a file.
func (t bearerToken) validate() error {
	if strings.ContainsFunc(string(t), func(r rune) bool { return r <= ' ' || r > '~' }) {
		return fmt.Errorf("token must be printable ASCII without whitespace: %w", scheduler.ErrInvalid)
	}
	return nil
}

func (t bearerToken) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"authorization": "Bearer " + string(t)}, nil
}

// RequireTransportSecurity returns false, because nodes accept plaintext from
// the same machine and with [Insecure].
func (bearerToken) RequireTransportSecurity() bool { return false }
