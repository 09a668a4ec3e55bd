package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/escapement-go/scheduler/internal/cli/exit"
	"github.com/escapement-go/scheduler/internal/queuespec"
)

func (a *app) tenantsCommand() *cobra.Command {
	columns := []string{"name", "paused", "like", "weight", "limit", "leased", "waiting"}
	return parentCommand("tenants", "List, configure, pause and erase tenants",
		a.buildCommand(apiCommand{
			use: "list", route: "GET queues", short: "List the tenants that are configured or have unfinished runs",
			hidden:   []string{"omit_tenants", "prefix", "busiest", "after", "limit"},
			renderer: table("tenants", columns...),
		}),
		a.buildCommand(apiCommand{use: "show TENANT", route: "GET tenants/{name}"}),
		a.buildCommand(apiCommand{use: "settings TENANT", route: "GET tenants/{name}/settings", short: "Show a tenant's own settings, without inherited ones; -1 is unlimited"}),
		a.buildCommand(apiCommand{
			use: "set TENANT", route: "PUT tenants/{name}", short: "Replace all of a tenant's settings; omitted ones are removed, and inherited", run: a.setTenant,
			example: "  escapement tenants set free --max-uses millicpu=500,gpu=0 --max-uses-per-run millicpu=100",
		}),
		a.updateTenantCommand(),
		a.buildCommand(apiCommand{use: "pause TENANT", route: "POST tenants/{name}/pause", renderer: table("", columns...)}),
		a.buildCommand(apiCommand{use: "resume TENANT", route: "POST tenants/{name}/resume", renderer: table("", columns...)}),
		a.eraseTenantCommand(),
	)
}

// setTenant replaces a tenant's settings, and lists those that this removed.
func (a *app) setTenant(ctx context.Context, r *apiRequest, _ []string) error {
	before, beforeErr := a.readTenantSettings(ctx, r.path)
	encodeUnlimited(r.fields())
	if err := a.callAndPrint(ctx, r, details()); err != nil {
		return err
	}

	after, afterErr := a.readTenantSettings(ctx, r.path)
	removed := removedSettings("", before, after)
	switch {
	case beforeErr != nil || afterErr != nil: // the server may be older, or allow only writes
		a.notef("Any other settings of the tenant were removed; they could not be listed.")
	case len(removed) > 0:
		a.notef("Removed %s. To keep other settings, use \"escapement tenants update\".", strings.Join(removed, ", "))
	}
	return nil
}

func (a *app) readTenantSettings(ctx context.Context, tenantPath string) (settings json.RawMessage, err error) {
	r := newGetRequest(tenantPath+"/settings", nil)
	r.header = http.Header{"Escapement-Consistency": {"linearizable"}}
	err = a.client.call(ctx, r, &settings)
	return settings, err
}

// removedSettings returns "name=value" for each field of before, at any depth, that after lacks.
func removedSettings(prefix string, before, after json.RawMessage) (removed []string) {
	var old, kept map[string]json.RawMessage
	_ = json.Unmarshal(before, &old) // a scalar has no fields
	_ = json.Unmarshal(after, &kept)
	for _, name := range slices.Sorted(maps.Keys(old)) {
		if kept[name] == nil && old[name][0] != '{' {
			removed = append(removed, prefix+name+"="+formatCell(old[name]))
		}
		removed = append(removed, removedSettings(prefix+name+".", old[name], kept[name])...)
	}
	return removed
}

func (a *app) updateTenantCommand() *cobra.Command {
	var unset []string
	cmd := a.buildCommand(apiCommand{
		use: "update TENANT", route: "PATCH tenants/{name}", short: "Change the given settings of a tenant, and keep the others",
		example: "  escapement tenants update free --limit 3 --max-uses gpu=unlimited --unset rate,max-uses.millicpu",
		run: func(ctx context.Context, r *apiRequest, _ []string) error {
			encodeUnlimited(r.fields())
			for _, name := range unset {
				if err := unsetTenantSetting(r.fields(), name); err != nil {
					return exit.Errorf(exit.Usage, "invalid --unset: %w", err)
				}
			}
			if len(r.fields()) == 0 {
				return exit.Errorf(exit.Usage, "give at least one setting to change")
			}
			return a.callAndPrint(ctx, r, details())
		},
	})
	cmd.Flags().StringSliceVar(&unset, "unset", nil, "`settings` to remove, so that they are inherited, such as limit or max-uses.gpu")
	return cmd
}

// unsetTenantSetting adds the removal of a setting, or of one resource's quota, to patch.
func unsetTenantSetting(patch map[string]any, name string) error {
	field, resource, hasResource := strings.Cut(name, ".")
	field = strings.ReplaceAll(field, "-", "_")
	zero, known := queuespec.Tenant.Zero(field)
	if !known || hasResource && !strings.HasPrefix(field, "max_uses") {
		return fmt.Errorf("a tenant has no setting %q", name)
	}

	amounts, _ := patch[field].(map[string]any)
	switch {
	case patch[field] == nil && !hasResource:
		patch[field] = zero
	case patch[field] == nil:
		patch[field] = map[string]any{resource: nil}
	case hasResource && len(amounts) > 0 && amounts[resource] == nil:
		amounts[resource] = nil
	default:
		return fmt.Errorf("%q is given twice", name)
	}
	return nil
}

// encodeUnlimited replaces the spelling of files in a tenant's limits by that of the API.
func encodeUnlimited(fields map[string]any) {
	for name, value := range fields {
		if nested, ok := value.(map[string]any); ok {
			encodeUnlimited(nested)
		} else if value == queuespec.UnlimitedText && name != "like" {
			fields[name] = queuespec.UnlimitedJSON
		}
	}
}
