package program

import (
	"errors"
	"io/fs"
	"os/exec"

	"github.com/rainsql/rainsql/connect"
)

// FindExecutable returns the path of a program's executable. The name is either a local path, as
// written in a query, or a name to look up in PATH.
func FindExecutable(name string) (string, error) {
	if name == "" {
		return "", &connect.ProgramError{Program: "''", Msg: "the program name is empty"}
	}
	path := name
	if connect.IsLocal(name) {
		local, err := connect.LocalPath(name)
		if err != nil {
			return "", err
		}
		path = local
	}
	found, err := exec.LookPath(path)
	switch {
	case err == nil:
		return found, nil
	case errors.Is(err, fs.ErrPermission):
		return "", &connect.ProgramError{
			Program: name, Msg: "is not executable", Hint: "make it executable with chmod +x",
		}
	case errors.Is(err, exec.ErrDot):
		return "", &connect.ProgramError{
			Program: name, Msg: "is in the current directory, not in PATH", Hint: "write './" + name + "'",
		}
	case connect.IsLocal(name):
		return "", &connect.ProgramError{Program: name, Msg: "no such file"}
	}
	return "", &connect.ProgramError{
		Program: name, Msg: "not found in PATH",
		Hint: "to run a program in the current directory, write './" + name + "'",
	}
}
