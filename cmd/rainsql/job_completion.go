package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/client"
	"github.com/rainsql/rainsql/cluster/queryclient"
	"github.com/rainsql/rainsql/cluster/state"
)

// tabTime bounds the wait for a cluster when a shell asks, for Tab, which shows no errors.
const tabTime = time.Second

// completeOne completes the one argument of a command with the names from find.
func (f *clusterFlags) completeOne(find func(context.Context, *client.Client) ([]cobra.Completion, error)) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		const directive = cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveKeepOrder
		if len(args) > 0 {
			return nil, directive
		}
		f.wait = tabTime
		var list []cobra.Completion
		err := f.with(cmd.Context(), func(ctx context.Context, c *client.Client) (err error) {
			list, err = find(ctx, c)
			return err
		})
		if err != nil {
			return nil, directive
		}
		return slices.DeleteFunc(list, func(s cobra.Completion) bool { return !strings.HasPrefix(s, word) }), directive
	}
}

// completeJobs completes the names of continuous jobs and the ids of others, the newest first.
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

// completeContinuous completes the names of continuous jobs.
func (f *clusterFlags) completeContinuous() cobra.CompletionFunc {
	return f.completeOne(func(ctx context.Context, c *client.Client) ([]cobra.Completion, error) {
		return continuousNames(ctx, c), nil
	})
}

// continuousNames returns the completions for continuous jobs: none if the cluster does not answer.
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

// completeTasks completes the ids of tasks that run.
func (f *clusterFlags) completeTasks(ctx context.Context, c *client.Client) ([]cobra.Completion, error) {
	resp, err := runningTasks(ctx, c, 0)
	var list []cobra.Completion
	for _, t := range resp.GetTasks() {
		list = append(list, cobra.CompletionWithDesc(taskID(t.GetJob(), t.GetDone()), t.GetNodeName()+", "+t.GetOperators()))
	}
	return list, err
}
