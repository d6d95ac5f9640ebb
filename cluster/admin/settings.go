package admin

import (
	"context"
	"errors"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/state"
	"github.com/rainsql/rainsql/internal/errkind"
	"github.com/rainsql/rainsql/internal/listing"
)

// Set changes a setting of the cluster.
func (a *Admin) Set(ctx context.Context, name, value string) error {
	e, err := state.ChangeSetting(name, value)
	if err != nil {
		return errkind.Usage.Wrap(err)
	}
	return Propose(ctx, a.Client, e)
}

// Settings lists the settings of the cluster.
func (a *Admin) Settings(ctx context.Context) error { return a.show(listSettings(ctx, a.Client)) }

func listSettings(ctx context.Context, c *client.Client) (listing.Table, error) {
	resp, err := c.Read(ctx, &api.ReadRequest{What: &api.ReadRequest_Settings{Settings: &api.Nothing{}}})
	if err != nil {
		return listing.Table{}, err
	}
	if len(resp.GetSettings()) == 0 {
		return listing.Table{},
			errors.New("the leader runs an older version of rainsql that cannot list settings; upgrade it")
	}
	descriptions := map[string]string{}
	for _, s := range state.SettingInfos() {
		descriptions[s.Name] = s.Description
	}
	t := listing.NewTextTable("name", "value", "description")
	for _, s := range resp.GetSettings() {
		t.Add(s.GetName(), nullIfEmpty(s.GetValue()), descriptions[s.GetName()])
	}
	return t, nil
}
