package ai

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/escapement-go/scheduler/console"
)

// A routeHelp describes a route of read_api.
type routeHelp struct {
	Path       string           `json:"path"`
	Summary    string           `json:"summary"`
	Parameters []routeParameter `json:"parameters"`
}

type routeParameter struct {
	Name        string `json:"name"`
	Type        string `json:"type"`
	Description string `json:"description,omitzero"`
}

// An apiOperation holds what help needs of an operation in the OpenAPI document.
type apiOperation struct {
	Summary    string
	Parameters []struct {
		Name, In, Description string
		Schema                struct{ Type, Format string }
	}
}

var apiOperations = sync.OnceValue(func() map[string]struct{ Get apiOperation } {
	var doc struct {
		Paths map[string]struct{ Get apiOperation }
	}
	if err := json.Unmarshal(console.OpenAPI(), &doc); err != nil {
		panic(fmt.Sprintf("ai: decode the OpenAPI document: %v", err)) // unreachable: it is generated
	}
	return doc.Paths
})

// help lists the query parameters that a caller can set.
func (r *apiRoute) help() routeHelp {
	op := apiOperations()["/"+r.pattern].Get
	h := routeHelp{Path: r.pattern, Summary: op.Summary, Parameters: []routeParameter{}}
	for _, p := range op.Parameters {
		if p.In != "query" || p.Name == "site" || r.bounds.Has(p.Name) || r.ownBounds.Has(p.Name) || slices.Contains(unsupportedParameters, p.Name) {
			continue
		}
		h.Parameters = append(h.Parameters, routeParameter{p.Name, cmp.Or(p.Schema.Format, p.Schema.Type), p.Description})
	}
	return h
}

// commaNote warns if the request for target splits what may be one name, such as "Acme, Inc.".
func (r *apiRoute) commaNote(target string) string {
	_, encoded, _ := strings.Cut(target, "?")
	query, _ := url.ParseQuery(encoded) // resolveAPIPath has encoded it
	for _, p := range r.help().Parameters {
		if name, exact := strings.CutSuffix(p.Name, "_exact"); exact && strings.Contains(strings.Join(query[name], ""), ",") {
			return fmt.Sprintf("%s was read as a comma-separated list; for one name with commas, use %s", name, p.Name)
		}
	}
	return ""
}

// suggestParameters adds the route's parameters to the error for a malformed request.
func (r *apiRoute) suggestParameters(err error) error {
	if problem, ok := errors.AsType[*console.Problem](err); !ok || problem.Status != http.StatusBadRequest {
		return err
	}
	var names []string
	for _, p := range r.help().Parameters {
		names = append(names, p.Name)
	}
	return fmt.Errorf("%w; the parameters of %s are: %s", err, r.pattern, cmp.Or(strings.Join(names, ", "), "none"))
}
