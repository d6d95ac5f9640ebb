package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/cluster/admin"
	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
)

// completionTimeout is how long shell completion waits for a cluster. Completion errors are not
// shown.
const completionTimeout = time.Second

// completion returns the argument completion function for a cluster command, or nil if it has none.
func (f *clusterFlags) completion(command string) cobra.CompletionFunc {
	switch command {
	case "job show":
		return f.completeJobs(false)
	case "job cancel", "tasks":
		return f.completeJobs(true)
	case "job pause", "job resume", "job drop":
		return f.completeOne(func(ctx context.Context, c *client.Client) ([]cobra.Completion, error) {
			return continuousNames(ctx, c), nil
		})
	case "task kill":
		return f.completeOne(f.completeTasks)
	case "set":
		return completeSettings
	}
	return nil
}

func completeSettings(_ *cobra.Command, args []string, _ string) (list []cobra.Completion, _ cobra.ShellCompDirective) {
	for _, s := range state.SettingInfos() {
		if len(args) == 0 {
			list = append(list, cobra.CompletionWithDesc(s.Name, s.Description))
		}
	}
	return list, cobra.ShellCompDirectiveNoFileComp
}

// completeOne completes a command's only argument with the candidates that the given callback
// returns.
func (f *clusterFlags) completeOne(
	find func(context.Context, *client.Client) ([]cobra.Completion, error),
) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		const directive = cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveKeepOrder
		if len(args) > 0 {
			return nil, directive
		}
		f.wait = completionTimeout
		var list []cobra.Completion
		err := f.with(cmd.Context(), true, func(ctx context.Context, c *client.Client) (err error) {
			list, err = find(ctx, c)
			return err
		})
		if err != nil {
			return nil, directive
		}
		return slices.DeleteFunc(list, func(s cobra.Completion) bool { return !strings.HasPrefix(s, word) }), directive
	}
}

// completeJobs completes continuous job names and query job IDs, newest first.
func (f *clusterFlags) completeJobs(onlyRunning bool) cobra.CompletionFunc {
	return f.completeOne(func(ctx context.Context, c *client.Client) ([]cobra.Completion, error) {
		resp, err := c.Read(ctx, &api.ReadRequest{Local: true, What: &api.ReadRequest_Jobs{Jobs: &api.JobQuery{}}})
		var list []cobra.Completion
		if !onlyRunning {
			list = continuousNames(ctx, c)
		}
		for _, j := range slices.Backward(resp.GetJobs()) {
			if !onlyRunning || j.GetStatus() == state.Queued.String() || j.GetStatus() == state.Running.String() {
				list = append(list, cobra.CompletionWithDesc(fmt.Sprint(j.GetId()), j.GetStatus()+", "+j.GetText()))
			}
		}
		return list, err
	})
}

// continuousNames returns completions for continuous job names, or nil if the request fails.
func continuousNames(ctx context.Context, c *client.Client) (list []cobra.Completion) {
	resp, err := queryclient.ContinuousJobs{Client: c}.List(ctx)
	if err != nil {
		return nil
	}
	for _, j := range resp.GetJobs() {
		list = append(list, cobra.CompletionWithDesc(j.GetName(), j.GetStatus()+", "+j.GetText()))
	}
	return list
}

// completeTasks completes the IDs of running tasks.
func (f *clusterFlags) completeTasks(ctx context.Context, c *client.Client) ([]cobra.Completion, error) {
	resp, err := admin.RunningTasks(ctx, c, 0)
	var list []cobra.Completion
	for _, t := range resp.GetTasks() {
		list = append(list,
			cobra.CompletionWithDesc(admin.TaskID(t.GetJob(), t.GetDone()), t.GetNodeName()+", "+t.GetOperators()))
	}
	return list, err
}
