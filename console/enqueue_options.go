package console

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
)

// tableOptions lists the run options that are parsed generically, using the table
// [runspec.AllFields]. It excludes options that have a field in [enqueueRequest],
// which are parsed separately to stay compatible with earlier releases.
var tableOptions = slices.DeleteFunc(slices.Clone(runspec.AllFields), func(option runspec.RunOptionField) bool {
	return slices.ContainsFunc(reflect.VisibleFields(reflect.TypeFor[enqueueRequest]()), func(f reflect.StructField) bool {
		return strings.HasPrefix(f.Tag.Get("json")+",", option.Name+",")
	})
})

// noLimit is the value that removes a task's time limit.
const noLimit = "none"

// AcceptsField implements httpbind.ExtraFieldsUnmarshaler.
func (*enqueueRequest) AcceptsField(name string) bool {
	return slices.ContainsFunc(tableOptions, func(f runspec.RunOptionField) bool { return f.Name == name })
}

// UnmarshalJSON implements [json.Unmarshaler].
func (req *enqueueRequest) UnmarshalJSON(data []byte) error {
	type enqueueRequestFields enqueueRequest // without this method
	return errors.Join(json.Unmarshal(data, (*enqueueRequestFields)(req)), json.Unmarshal(data, &req.fields))
}

// parseTableOptions parses the request's values for [tableOptions], and the limits that it
// removes. A JSON null or false keeps the task's default. prefix is prepended to field
// names in errors.
func (req *enqueueRequest) parseTableOptions(prefix string) (runspec.OptionValues, error) {
	values := runspec.OptionValues{}
	limits := map[string]string{"timeout": req.Timeout, "expire_after": req.ExpireIn, "unique_for": req.UniqueFor}
	for _, f := range runspec.AllFields {
		data := req.fields[f.Name]
		if limits[f.Name] == noLimit {
			data = []byte(strconv.Quote(noLimit))
		} else if data == nil || string(data) == "null" || !req.AcceptsField(f.Name) {
			continue
		}
		value, err := schedfile.ParseOption(f, data)
		if err != nil {
			return nil, invalidField(prefix+f.Name, "%w", err)
		}
		if value != false {
			values[f.Name] = value
		}
	}
	return values, nil
}
