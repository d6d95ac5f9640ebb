package places

import (
	"context"

	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/rainsql/rainsql/connect"
	"github.com/rainsql/rainsql/connect/program"
)

func findProgram(path string, allowed bool) error {
	if !allowed {
		return &connect.ProgramError{
			Program: path, Msg: "external programs are disabled",
			Hint: "start the server with --allow-exec to enable them",
		}
	}
	_, err := program.FindExecutable(path)
	return err
}

func startProgram(
	ctx context.Context, p *connect.Program, mem memory.Allocator, allowed bool,
) (connect.Process, error) {
	if err := findProgram(p.Path, allowed); err != nil {
		return nil, err
	}
	return program.Start(ctx, p, mem)
}
