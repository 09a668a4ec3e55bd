package ai

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/escapement-go/scheduler"
)

const readAPIAbout = "Read the console's API. Paths: tasks (descriptions, parameters), nodes (workers, labels, health), sites, objectives, " +
	"audit?target= (who changed or paused what), queues/{name} (when a backlog clears, tripped or blocked keys), " +
	"forecast?schedules=50&from=&to= (what will start), runs?parent={id} (steps), runs/{id}/retry-plan, runs/{id}/log. An empty path lists more."

// An apiRoute is a route of the HTTP API that the tool read_api serves.
type apiRoute struct {
	pattern    string     // its key in apiRoutes; set by resolveAPIPath
	continues  bool       // the request has a cursor; set by resolveAPIPath
	query      url.Values // of the request; set by resolveAPIPath
	bounds     url.Values // replace the caller's parameters, except for lower numbers
	ownBounds  url.Values // like bounds, but not for a site, which may be of an earlier release
	noPayloads bool       // it needs ReadInput only for logs or commands, which tools may always read
	scans      bool       // it may read every schedule
	perQueue   bool       // it lists every queue, unless the request names some
	authors    bool       // its items name the operators who made changes
	cursor     string     // the parameter that takes the response's "next" or "more"
	limit      string     // a parameter that cuts its list short, without a sign in the response
	omit       []string   // fields that other routes have, and that would fill the context window
}

var apiRoutes = map[string]apiRoute{
	"audit":                      {bounds: url.Values{"limit": {"500"}}, authors: true, cursor: "before"},
	"calendars":                  {},
	"calendars/{name}":           {},
	"causes":                     {limit: "limit"},
	"demand":                     {perQueue: true},
	"forecast":                   {scans: true},
	"lint":                       {scans: true},
	"meta":                       {},
	"nodes":                      {bounds: url.Values{"omit_tenants": {"true"}}, ownBounds: url.Values{"omit_queues": {"true"}}, omit: []string{"alerts", "health", "stats"}},
	"objectives":                 {},
	"operations/{id}":            {},
	"overview":                   {ownBounds: url.Values{"brief": {"true"}}},
	"pulse":                      {scans: true},
	"queues":                     {bounds: url.Values{"omit_tenants": {"true"}}, ownBounds: url.Values{"limit": {"500"}}, cursor: "after"},
	"queues/{name}":              {},
	"runs":                       {cursor: "after"},
	"runs/find":                  {},
	"runs/preview":               {},
	"runs/tally":                 {},
	"runs/{id}":                  {},
	"runs/{id}/command":          {noPayloads: true},
	"runs/{id}/comparison":       {noPayloads: true},
	"runs/{id}/explain":          {},
	"runs/{id}/log":              {noPayloads: true},
	"runs/{id}/retry-plan":       {},
	"runs/{id}/streams":          {},
	"runs/{id}/streams/{name}":   {},
	"schedules":                  {bounds: url.Values{"limit": {"500"}}, scans: true, cursor: "after"},
	"schedules/{id}":             {scans: true},
	"schedules/{id}/days":        {},
	"schedules/{id}/explain":     {},
	"schedules/{id}/ticks":       {cursor: "from"},
	"schedules/{id}/versions":    {authors: true},
	"sites":                      {cursor: "after"},
	"status":                     {ownBounds: url.Values{"brief": {"true"}}},
	"tasks":                      {bounds: url.Values{"schedules": {"5"}}, noPayloads: true},
	"tasks/{name}/command":       {noPayloads: true},
	"tenants":                    {cursor: "after"},
	"tenants/{name}":             {},
	"tenants/{name}/settings":    {},
	"workflows":                  {bounds: url.Values{"max_schedules": {"50"}}},
	"workflows/{name}/runs/{id}": {},
}

// apiPatterns matches a path to a key of apiRoutes, as the console's own mux does.
var apiPatterns = sync.OnceValue(func() *http.ServeMux {
	mux := http.NewServeMux()
	for pattern := range apiRoutes {
		mux.Handle("/"+pattern, http.NotFoundHandler())
	}
	return mux
})

func (ts *toolset) readAPI(ctx context.Context, c Caller, in struct {
	Path   string `json:"path"`
	Help   bool   `json:"help,omitzero" about:"list the path's parameters"`
	Match  string `json:"match,omitzero" about:"keep list items with this text"`
	Offset int    `json:"offset,omitzero"`
	Site   string `json:"site,omitzero" about:"read from this site"`
},
) (any, error) {
	if in.Path == "" {
		return slices.Sorted(maps.Keys(apiRoutes)), nil
	}
	route, target, err := resolveAPIPath(in.Path, in.Site)
	if err != nil {
		return nil, err
	}
	if in.Help {
		return route.help(), nil
	}
	if route.scans && in.Site == "" && hasManySchedules(ctx, ts.sched) {
		return nil, fmt.Errorf("too many schedules for this path; use list_schedules, get_schedule, findings or forecast: %w", scheduler.ErrInvalid)
	}
	namesQueues := route.query.Has("queue") || route.query.Has("queue_exact")
	if route.perQueue && !namesQueues && in.Site == "" && c.Tenant == "" && hasManyQueues(ctx, ts.sched) {
		return nil, fmt.Errorf("too many queues for this path; add the parameter queue, or read queues?busiest=true: %w", scheduler.ErrInvalid)
	}

	var result map[string]any
	if err := ts.console.get(ctx, consoleAccess{Caller: c, readInput: ts.cfg.Payloads || route.noPayloads}, target, &result); err != nil {
		return nil, route.suggestParameters(err)
	}
	if note := route.partialNote(result, in.Match); note != "" {
		result["partial"] = note
	}
	if note := route.commaNote(target); note != "" {
		result["note"] = note
	}
	if result["tripped"] != nil || result["closed"] != nil {
		result["breaker_closes"] = breakerCloses
	}
	complete := result["partial"] == nil && !omitsItems(result) && route.limit == "" && !route.continues
	for _, name := range route.omit {
		delete(result, name)
	}
	for name, value := range maps.Clone(result) {
		list, isList := value.([]any)
		if !isList {
			result[name] = shortenLists(value)
			continue
		}
		if route.authors {
			ts.redactAuthors(list)
		}
		page, next := ts.pageOf(list, in.Match, max(in.Offset, 0))
		result[name] = page
		switch {
		case !complete:
		case in.Match == "":
			result["total_"+name] = len(list)
		case in.Offset <= 0 && next == len(list):
			result["total_"+name] = len(page)
		}
		if next < len(list) {
			result["more_"+name] = fmt.Sprintf("set match, or call again with offset %d before following any cursor", next) + describeFailures(list[next:])
		}
	}
	return result, nil
}

// partialNote says what a response, and so a search by match, leaves out.
func (r *apiRoute) partialNote(result map[string]any, match string) string {
	next := cmp.Or(result["next"], result["more"])
	queues, _ := result["queues"].([]any)
	switch {
	case r.pattern == "queues" && strconv.Itoa(len(queues)) == r.query.Get("limit"): // it has no "next"
		return "there may be more queues; add prefix, busiest=true, or after with the last name"
	case r.cursor != "" && next != nil:
		rest := fmt.Sprintf("add %s=%s to the path for the next page", r.cursor, url.QueryEscape(fmt.Sprint(next)))
		if match == "" {
			return rest
		}
		return "match searched only this page; " + rest + ", or filter with the parameters that help lists"
	case match != "" && omitsItems(result):
		return "match did not search the items that the API omitted"
	case match != "" && r.limit != "":
		return "match searched only the items within the parameter " + r.limit
	}
	return ""
}

func omitsItems(result map[string]any) bool {
	blocked, _ := result["blocked"].([]any)
	if len(blocked) > 0 && fmt.Sprint(result["blocked_keys"]) != strconv.Itoa(len(blocked)) {
		return true
	}
	return result["omitted"] != nil || result["truncated"] != nil || result["tripped_omitted"] != nil
}

func (ts *toolset) redactAuthors(list []any) {
	for _, item := range list {
		fields, _ := item.(map[string]any)
		if name, ok := fields["author"].(string); ok {
			fields["author"] = ts.redact.author(name)
		}
	}
}

// unsupportedParameters would follow a stream, load a second copy of the state, or search
// unredacted text.
var unsupportedParameters = []string{"as", "as_of", "text"}

// resolveAPIPath returns the route of a caller's path and query, and the URL to request.
func resolveAPIPath(text, site string) (route apiRoute, target string, _ error) {
	u, err := url.ParseRequestURI("/" + strings.TrimPrefix(strings.TrimPrefix(text, "/"), "api/v1/"))
	var query url.Values
	if err == nil {
		query, err = url.ParseQuery(u.RawQuery)
	}
	if err != nil {
		return route, "", fmt.Errorf("%w: %w", scheduler.ErrInvalid, err)
	}
	_, pattern := apiPatterns().Handler(&http.Request{Method: http.MethodGet, URL: u})
	route, ok := apiRoutes[strings.TrimPrefix(pattern, "/")]
	route.pattern = strings.TrimPrefix(pattern, "/")
	if !ok || path.Clean(u.EscapedPath()) != u.EscapedPath() {
		return route, "", fmt.Errorf("unknown path %.80q; an empty path lists the valid ones: %w", u.Path, scheduler.ErrInvalid)
	}

	if slices.ContainsFunc(unsupportedParameters, query.Has) {
		return route, "", fmt.Errorf("the parameters as, as_of and text are not supported; to search, set match: %w", scheduler.ErrInvalid)
	}
	route.continues = query.Has(route.cursor)
	bounds := make(url.Values)
	maps.Copy(bounds, route.bounds)
	if site == "" {
		maps.Copy(bounds, route.ownBounds)
	}
	for name, bound := range bounds {
		own, _ := strconv.Atoi(query.Get(name))
		most, _ := strconv.Atoi(bound[0])
		if own <= 0 || own > most {
			query[name] = bound
		}
	}
	if site != "" {
		query.Set("site", site)
	}
	route.query = query
	return route, u.EscapedPath()[1:] + "?" + query.Encode(), nil
}

const maxPageBytes = 4 << 10 // per list, exceeded by at most one item

// pageOf returns the matching items from list[offset:] that fit a page, and the next offset.
func (ts *toolset) pageOf(list []any, match string, offset int) (page []any, next int) {
	matches := func(item any) bool {
		return strings.Contains(strings.ToLower(fmt.Sprint(item)), strings.ToLower(match))
	}
	page, size := []any{}, 0
	for next = offset; next < len(list) && size < maxPageBytes; next++ {
		item := list[next]

		// Redaction is slow, but a match must not reveal what it hides.
		if match != "" && (!matches(item) || !matches(ts.redact.cleanAll(item))) {
			continue
		}
		item = shortenLists(item)
		encoded, _ := json.Marshal(item) // it was decoded from JSON
		page, size = append(page, item), size+len(encoded)
	}
	return page, next
}
