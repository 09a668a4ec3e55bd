package scheduler

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"

	"github.com/escapement-go/scheduler/internal/jsonerr"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/worker"
)

// redactDecodeError removes the payload's data from an error of decoding it into type t, if a
// codec protects it: a handler's errors are stored in plain text. x is nil outside a handler.
func redactDecodeError(x *worker.Execution, t reflect.Type, err error) error {
	if x == nil || !workerbridge.HasCodec(x) {
		return err
	}
	return jsonerr.Redact(err, t)
}

func inputDecodeError(in reflect.Type, err error) error {
	typeErr, ok := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case !ok:
		return fmt.Errorf("decode input: %w; expected %v (did the input type change?)", err, in)
	case typeErr.Field != "":
		return fmt.Errorf("decode input: field %s is a JSON %s, but %v expects %v (did the input type change?)", typeErr.Field, typeErr.Value, in, typeErr.Type)
	case typeErr.Type == in, in.Kind() == reflect.Pointer && typeErr.Type == in.Elem():
		return fmt.Errorf("decode input: got a JSON %s, expected %v (did the input type change?)", typeErr.Value, in)
	}
	return fmt.Errorf("decode input: a value is a JSON %s, but %v expects %v (did the input type change?)", typeErr.Value, in, typeErr.Type)
}
