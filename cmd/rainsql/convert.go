package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rainsql/rainsql/connect/registry"
)

func newDescribe(c *commonFlags) *cobra.Command {
	return runStatementOnFiles(c, &cobra.Command{
		Use:   "describe FILE",
		Short: "Show the columns of a file and their types",
		Args:  argumentRange(1, 1),
	}, func(files []string) string { return "DESCRIBE " + files[0] })
}

func newConvert(c *commonFlags) *cobra.Command {
	return runStatementOnFiles(c, &cobra.Command{
		Use:   "convert FROM TO",
		Short: "Convert a file to another format, based on the file extensions",
		Args:  argumentRange(2, 2),
	}, func(files []string) string { return fmt.Sprintf("FROM %s INTO %s", files[0], files[1]) })
}

// runStatementOnFiles configures the command to run a single statement on the files named by its
// arguments. The files are local, or in the cluster's store if --connect is set.
func runStatementOnFiles(c *commonFlags, cmd *cobra.Command, statement func(files []string) string) *cobra.Command {
	q := &queryFlags{commonFlags: c}
	q.cluster.std = q.std
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		clustered, err := q.cluster.usesCluster(cmd)
		if err != nil {
			return err
		}
		files := make([]string, len(args))
		for i, path := range args {
			if !clustered {
				path, _ = registry.LocalFallback(path)
			}
			files[i] = "'" + strings.ReplaceAll(path, "'", "''") + "'"
		}
		q.scripts = []script{{file: "-c", text: statement(files)}}
		return q.run(cmd)
	}
	q.cluster.registerConnection(cmd.Flags(),
		"use the files of the cluster at these HOST:PORT addresses (default $RAINSQL_CONNECT, or local files)")
	return cmd
}
