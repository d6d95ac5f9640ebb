package prompt

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
)

// Lines runs the prompt without the line editor, reading plain lines. The "idle" channel receives a
// value for each Ctrl-C pressed while no statement is running. Such a Ctrl-C discards the
// unfinished input.
func (s *Shell) Lines(ctx context.Context, idle <-chan struct{}) error {
	if err := s.start(ctx); err != nil {
		return withoutQuit(err)
	}
	fmt.Fprintln(s.cfg.Err, s.cfg.Greeting)
	lines := make(chan string)
	next := make(chan struct{})
	ended := make(chan error, 1)
	defer close(next)
	go readLines(s.cfg.In, next, lines, ended)
	text := ""
	for asked := false; ; {
		mark := "rainsql> "
		if text != "" {
			mark = "      -> "
		}
		fmt.Fprint(s.cfg.Err, mark)
		if !asked { // never read ahead, since a statement may read the terminal
			next <- struct{}{}
			asked = true
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-idle:
			fmt.Fprintln(s.cfg.Err)
			text = ""
		case err := <-ended:
			fmt.Fprintln(s.cfg.Err)
			return err
		case line := <-lines:
			asked = false
			select {
			case <-idle: // Ctrl-C was pressed before this line
				text = ""
			default:
			}
			if text += line; IsComplete(text) {
				rest, err := s.enter(ctx, text)
				if err != nil {
					return withoutQuit(err)
				}
				text = rest
			}
		}
	}
}

// readLines reads one line for each value received on the given channel.
func readLines(in io.Reader, next <-chan struct{}, lines chan<- string, ended chan<- error) {
	r := bufio.NewReader(in)
	for range next {
		line, err := r.ReadString('\n')
		if err != nil {
			if errors.Is(err, io.EOF) {
				err = nil
			}
			ended <- err
			return
		}
		lines <- line
	}
}
