package worker

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"reflect"

	"github.com/escapement-go/scheduler/internal/jsonerr"
	"github.com/escapement-go/scheduler/store"
)

// A Codec transforms a run's payloads, typically to encrypt them.
type Codec interface {
	Encode(ctx context.Context, r *store.Run, plain []byte) ([]byte, error)
	Decode(ctx context.Context, r *store.Run, data []byte) ([]byte, error)
}

// sealed prefixes codec output, which is stored as a JSON string. The prefix starts
// with an escaped "$", which JSON encoders never emit, so user data cannot match it.
var sealed = []byte(`"\u0024codec:`)

var errSealed = errors.New("payload is encoded, but this process has no codec: set WithCodec")

// Seal encodes a payload with the codec c. It returns plain unchanged if c is nil
// or plain is already encoded.
func Seal[R any](ctx context.Context, c interface {
	Encode(ctx context.Context, r R, plain []byte) ([]byte, error)
}, r R, plain []byte,
) ([]byte, error) {
	if c == nil || len(plain) == 0 || bytes.HasPrefix(plain, sealed) {
		return plain, nil
	}
	data, err := c.Encode(ctx, r, plain)
	if err != nil {
		return nil, fmt.Errorf("codec: %w", err)
	}
	out := make([]byte, 0, len(sealed)+base64.RawStdEncoding.EncodedLen(len(data))+1)
	out = base64.RawStdEncoding.AppendEncode(append(out, sealed...), data)
	return append(out, '"'), nil
}

// Open reverses [Seal]. Unencoded JSON is returned unchanged.
func Open[R any](ctx context.Context, c interface {
	Decode(ctx context.Context, r R, data []byte) ([]byte, error)
}, r R, text []byte,
) ([]byte, error) {
	if !bytes.HasPrefix(text, sealed) {
		return text, nil
	}
	if c == nil {
		return nil, Unreadable(errSealed)
	}
	data, err := base64.RawStdEncoding.AppendDecode(nil, bytes.TrimSuffix(text[len(sealed):], []byte(`"`)))
	if err == nil {
		data, err = c.Decode(ctx, r, data)
	}
	if err != nil {
		return nil, fmt.Errorf("codec: %w", err)
	}
	return data, nil
}

// Input returns the run's input bytes. If a [Codec] encoded them, for example to
// encrypt them, Input reverses that encoding. It does not unmarshal the input.
func (x *Execution) Input(ctx context.Context) ([]byte, error) {
	return Open(ctx, x.pool.cfg.Codec, x.run, x.run.Input)
}

// OpenCheckpoint decodes an earlier attempt's checkpoint with the codec. On error, do
// not call the handler: it would see no checkpoint and repeat its work.
func (x *Execution) OpenCheckpoint(ctx context.Context) error {
	saved := x.Saved()
	if !bytes.HasPrefix(saved, sealed) {
		return nil
	}
	data, err := Open(ctx, x.pool.cfg.Codec, x.run, saved)
	if err == nil {
		x.checkpoint.CompareAndSwap(nil, &decodedCheckpoints{initial: data, latest: data})
	}
	return err
}

// Seal encodes a payload with the pool's [Codec], if any. The codec gets the context
// from [Execution.Lasting], so that a stopping handler can still save its work.
func (x *Execution) Seal(ctx context.Context, plain []byte) ([]byte, error) {
	if x.pool.cfg.Codec == nil {
		return plain, nil
	}
	ctx, cancel := x.Lasting(ctx)
	defer cancel()
	return Seal(ctx, x.pool.cfg.Codec, x.run, plain)
}

// Lasting returns a context that lets a stopping handler finish its writes. The
// context has the values of ctx. It is canceled Config.Grace after the handler's
// context is done. If the run is canceled or its lease is lost, the returned context
// is canceled immediately. Call the returned function to release it.
func (x *Execution) Lasting(ctx context.Context) (context.Context, func()) {
	write, cancel := x.writeContext()
	return contextWithValuesFrom{write, ctx}, cancel
}

// Unquoted returns the decoding error err without any payload data that it quotes, since
// run errors and logs are stored in plain text. If no codec protects payloads, it
// returns err unchanged.
func (x *Execution) Unquoted(err error) error { return x.redact(err, nil) }

// redact is [Execution.Unquoted] for a destination of a known type.
func (x *Execution) redact(err error, target reflect.Type) error {
	if !x.hasCodec() {
		return err
	}
	return jsonerr.Redact(err, target)
}

func (x *Execution) hasCodec() bool { return x.pool.cfg.Codec != nil }

// contextWithValuesFrom combines one context's cancellation with another's values.
type contextWithValuesFrom struct {
	context.Context                 //nolint:containedctx // implements a context
	values          context.Context //nolint:containedctx // likewise
}

func (c contextWithValuesFrom) Value(key any) any { return c.values.Value(key) }
