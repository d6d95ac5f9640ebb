package main

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/listing"
)

const setText = `Changes a setting of the cluster while it runs. All nodes follow it at once,
and after a restart too. The value 'default' stands for the setting's default.
Without NAME and VALUE it lists the settings.`

func newSet(std streams) *cobra.Command {
	cmd, _ := newClusterCommand(std, "set [NAME VALUE]", "Change a setting of the cluster, or list them", argumentRange(0, 2), true, (*clusterFlags).set)
	cmd.Long = setText
	cmd.ValidArgsFunction = func(_ *cobra.Command, args []string, _ string) (list []cobra.Completion, _ cobra.ShellCompDirective) {
		for _, s := range state.SettingInfos() {
			if len(args) == 0 {
				list = append(list, cobra.CompletionWithDesc(s.Name, s.Description))
			}
		}
		return list, cobra.ShellCompDirectiveNoFileComp
	}
	return cmd
}

// set is `rainsql set`.
func (f *clusterFlags) set(ctx context.Context, c *client.Client, args []string) error {
	switch len(args) {
	case 0:
		return f.show(listSettings(ctx, c))
	case 1:
		return usagef("write rainsql set %s VALUE; 'rainsql set' lists the values", args[0])
	}
	e, err := state.ChangeSetting(args[0], args[1])
	if err != nil {
		return usageError{err}
	}
	return propose(ctx, c, e)
}

func listSettings(ctx context.Context, c *client.Client) (listing.Table, error) {
	resp, err := c.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Settings{Settings: &api.Nothing{}}})
	if err != nil {
		return listing.Table{}, err
	}
	if len(resp.GetSettings()) == 0 {
		return listing.Table{}, errors.New("the node that leads runs an earlier version of rainsql, which does not list settings: upgrade it")
	}
	says := map[string]string{}
	for _, s := range state.SettingInfos() {
		says[s.Name] = s.Description
	}
	t := listing.NewTextTable("name", "value", "description")
	for _, s := range resp.GetSettings() {
		t.Add(s.GetName(), nullIfEmpty(s.GetValue()), says[s.GetName()])
	}
	return t, nil
}
